# SPDX-License-Identifier: Apache-2.0
# Castellan authors
cmake_minimum_required(VERSION 4.4)
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1" CACHE STRING "as in the release preset; CMake's default -O3 is not tested")
project(castellan CXX)

option(BUILD_TESTING "build the unit tests (needs GoogleTest)" ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug, or None for only the flags of CXXFLAGS" FORCE)
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are no modules, and ccache cannot cache a file that was scanned.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)

# The compiler of a conda environment (environment.yml) needs that environment's libraries, not the system's.
set(CONDA_PREFIX "$ENV{CONDA_PREFIX}")
cmake_path(IS_PREFIX CONDA_PREFIX "${CMAKE_CXX_COMPILER}" NORMALIZE COMPILER_IS_CONDAS)
if(CONDA_PREFIX AND COMPILER_IS_CONDAS)
  list(APPEND CMAKE_PREFIX_PATH ${CONDA_PREFIX})
else()
  set(COMPILER_IS_CONDAS OFF)  # An empty path is a prefix of every path.
  # CMake searches the folder of its own installation, where conda has libraries for another compiler.
  file(REAL_PATH ${CMAKE_ROOT}/../.. INSTALLATION)
  if(EXISTS ${INSTALLATION}/conda-meta)
    list(APPEND CMAKE_IGNORE_PREFIX_PATH ${INSTALLATION})
  endif()
endif()
include(compiler)

find_program(CCACHE ccache)
if(CCACHE)
  # A precompiled header has other bytes each time it is compiled, and a new time stamp in each build folder. What it was made
  # from is what counts (castellan_precompile), so that several checkouts can share a cache.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_PCH_EXTSUM=1 CCACHE_BASEDIR=${CMAKE_SOURCE_DIR}
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
endif()

# gcc takes an eighth less time with this allocator. The program does not get it.
find_library(MIMALLOC NAMES libmimalloc.so.2 libmimalloc.so.3)
if(MIMALLOC)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${MIMALLOC})
endif()

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
include(castellan)   # castellan_library, castellan_program: a folder is a library
include(hardening)
enable_testing()

find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(zstd REQUIRED)
find_package(ZLIB REQUIRED)
find_package(Iconv REQUIRED)  # part of glibc, but conda-forge has a separate library
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
find_library(SNAPPY snappy REQUIRED)  # its CMake package has absolute paths, which no sysroot can use; only Debian adds a .pc file
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(DEFLATE REQUIRED IMPORTED_TARGET libdeflate)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
pkg_check_modules(KERBEROS REQUIRED IMPORTED_TARGET krb5-gssapi krb5)
# Its headers are in the usual place too. From the second run on, CMake also has their folder among the options.
set_target_properties(PkgConfig::KERBEROS PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "" INTERFACE_COMPILE_OPTIONS "")
pkg_check_modules(CURL REQUIRED libcurl>=7.85)  # only its headers: it is loaded when needed (auth/http/curl.h)
pkg_check_modules(EDIT REQUIRED libedit)  # likewise (tools/shell/line_editor.h)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
set_property(TARGET PkgConfig::RE2 PROPERTY INTERFACE_COMPILE_OPTIONS "")  # it asks for C++11
find_library(PUGIXML NAMES libpugixml.a pugixml REQUIRED)  # static if possible, so the packages need no further library
include(header_libraries)
if(BUILD_TESTING)
  find_package(GTest)
  if(NOT GTest_FOUND)
    message(FATAL_ERROR "The unit tests need GoogleTest. Install it, or configure with -DBUILD_TESTING=OFF.")
  endif()
endif()

add_subdirectory(src)
if(BUILD_TESTING)
  add_subdirectory(fuzz)
endif()
add_subdirectory(bench)
include(profiled)

# Every package starts from the tree of this script, so `cmake --install` uses it too.
install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND
  [[${CMAKE_COMMAND}]] -E env [[STRIP=${CMAKE_STRIP}]] [[EMULATOR=${CMAKE_CROSSCOMPILING_EMULATOR}]]
  [[${CMAKE_SOURCE_DIR}/scripts/install-tree]] \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}\" [[$<TARGET_FILE:castellan>]])")

get_property(TESTS GLOBAL PROPERTY CASTELLAN_TESTS)
list(JOIN TESTS "\n" TESTS)
file(WRITE ${CMAKE_BINARY_DIR}/tests.txt "${TESTS}\n")   # what scripts/test runs
