# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# Checks the compiler, and copies its C++ runtime to the folder `runtime` beside the programs. The system's libstdc++
# can be older than the compiler's. scripts/install-tree puts the copy into lib/castellan.

set(OLDEST_GNU 16)
set(OLDEST_Clang 22)
if(CMAKE_CROSSCOMPILING)
  set(OLDEST_GNU 15)   # as in scripts/toolchain
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${OLDEST_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}, and the build needs GCC ${OLDEST_GNU} or "
                      "clang ${OLDEST_Clang}. Unset CXX, and run `make clean build`, which installs GCC.")
endif()

# These are Debian's defaults, but not conda-forge's. The older kind of run path would override the tarball's libraries.
add_link_options(LINKER:--enable-new-dtags,--as-needed)

# Sets OUTPUT to the real path of one of the compiler's libraries.
function(castellan_compiler_library OUTPUT NAME)
  separate_arguments(FLAGS UNIX_COMMAND "${CMAKE_CXX_COMPILER_ARG1} ${CMAKE_CXX_FLAGS}")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${FLAGS} -print-file-name=${NAME}
    OUTPUT_VARIABLE FILE OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH "${FILE}" FILE)
  set(${OUTPUT} "${FILE}")
  return(PROPAGATE ${OUTPUT})
endfunction()

# The system and a conda environment update their own runtime, so a program uses that one.
set(RUNTIME ${CMAKE_BINARY_DIR}/runtime)
castellan_compiler_library(LIBRARY libstdc++.so.6)
if(COMPILER_IS_CONDAS OR LIBRARY MATCHES "^(/usr)?/lib(64)?/")
  file(REMOVE_RECURSE ${RUNTIME})
  return()
endif()

set(NAMES libstdc++.so.6 libgcc_s.so.1)
if(CASTELLAN_SANITIZE STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  list(APPEND NAMES libtsan.so.2)   # The static library's operator new would conflict with ours.
endif()
file(MAKE_DIRECTORY ${RUNTIME})
foreach(NAME ${NAMES})
  castellan_compiler_library(LIBRARY ${NAME})
  # The rename protects a running program.
  execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${RUNTIME}/new ${LIBRARY} COMMAND_ERROR_IS_FATAL ANY)
  file(RPATH_REMOVE FILE ${RUNTIME}/new)   # It is relative, and would lead out of the installed tree.
  file(RENAME ${RUNTIME}/new ${RUNTIME}/${NAME})
endforeach()
file(WRITE ${RUNTIME}/COMPILER "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}\n")   # for packaging/bundle.sh
set(CMAKE_BUILD_RPATH "$ORIGIN/runtime" "$ORIGIN/../lib/castellan")
