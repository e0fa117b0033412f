# SPDX-License-Identifier: Apache-2.0
# Castellan authors
cmake_minimum_required(VERSION 3.25)
project(castellan CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)

find_program(CCACHE ccache)
if(CCACHE)
  # A precompiled header has other bytes each time it is compiled, and a new time stamp in each build folder. What it was made
  # from is what counts (castellan_precompile), so that several checkouts can share a cache.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_PCH_EXTSUM=1
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${CCACHE})
endif()

# gcc takes an eighth less time with this allocator. The program does not get it.
find_library(MIMALLOC libmimalloc.so.2)
if(MIMALLOC)
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env LD_PRELOAD=${MIMALLOC})
endif()

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
include(castellan)   # castellan_library, castellan_program: a folder is a library
enable_testing()

find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(zstd REQUIRED)
find_package(ZLIB REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(SNAPPY REQUIRED IMPORTED_TARGET snappy)  # its CMake package has absolute paths, which no sysroot can use
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(DEFLATE REQUIRED IMPORTED_TARGET libdeflate)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
pkg_check_modules(KERBEROS REQUIRED IMPORTED_TARGET krb5-gssapi krb5)
set_property(TARGET PkgConfig::KERBEROS PROPERTY INTERFACE_INCLUDE_DIRECTORIES "")  # its headers are in the usual place too
pkg_check_modules(CURL REQUIRED libcurl>=7.85)  # only its headers: it is loaded when needed (auth/tls/curl.h)
pkg_check_modules(EDIT REQUIRED libedit)  # likewise (tools/shell/line_editor.h)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
set_property(TARGET PkgConfig::RE2 PROPERTY INTERFACE_COMPILE_OPTIONS "")  # it asks for C++11
find_library(PUGIXML libpugixml.a REQUIRED)  # static, so the packages need no further library
find_package(GTest REQUIRED)
find_package(Boost 1.81 REQUIRED)

add_subdirectory(src)
add_subdirectory(fuzz)
add_subdirectory(bench)

get_property(TESTS GLOBAL PROPERTY CASTELLAN_TESTS)
list(JOIN TESTS "\n" TESTS)
file(WRITE ${CMAKE_BINARY_DIR}/tests.txt "${TESTS}\n")   # what scripts/test runs
