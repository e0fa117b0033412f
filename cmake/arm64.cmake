# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# The toolchain that cross-compiles for ARM64 on x86-64. `scripts/setup arm64` provides the compiler, the sysroot and qemu.
get_filename_component(CASTELLAN_TOP ${CMAKE_CURRENT_LIST_DIR} DIRECTORY)

set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
set(CMAKE_SYSROOT ${CASTELLAN_TOP}/build/sysroot/arm64)
if(NOT EXISTS ${CMAKE_SYSROOT})
  message(FATAL_ERROR "The sysroot ${CMAKE_SYSROOT} is missing. Run scripts/setup arm64.")
endif()
# conda-forge's cross compiler does not know Debian's folders for each architecture.
set(LIBRARIES ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu)
set(CMAKE_CXX_FLAGS_INIT "-B${LIBRARIES} -idirafter ${CMAKE_SYSROOT}/usr/include/aarch64-linux-gnu")
set(CMAKE_EXE_LINKER_FLAGS_INIT "-Wl,-rpath-link,${LIBRARIES}")
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_CROSSCOMPILING_EMULATOR ${CASTELLAN_TOP}/scripts/qemu-arm64)   # runs schemac during the build

# Programs come from this machine, and everything else from the sysroot.
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_PATH} "")
set(ENV{PKG_CONFIG_LIBDIR} ${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig)
set(ENV{PKG_CONFIG_SYSROOT_DIR} ${CMAKE_SYSROOT})
# The compiler preloads this library (CMakeLists.txt), so it must be this machine's.
find_file(MIMALLOC NAMES libmimalloc.so.2 libmimalloc.so.3 PATHS /usr/lib/x86_64-linux-gnu NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
