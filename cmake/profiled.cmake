# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# The target castellan-profiled is the program with profile-guided optimisation, for the packages. The libraries that
# serve records are compiled twice more: with counters, and with the counts of bench/train.py. The linker takes those
# objects in place of the libraries' own.

if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CROSSCOMPILING)
  add_custom_target(castellan-profiled
    COMMAND ${CMAKE_COMMAND} -E echo "castellan-profiled needs a native release build with GCC. Pass NATIVE_TARGET=castellan to make."
    COMMAND ${CMAKE_COMMAND} -E false VERBATIM)
  return()
endif()

set(PROFILED_LIBRARIES base wire record io log partition store fetcher broker net)
set(PROFILE ${CMAKE_BINARY_DIR}/profile)

# The remaining arguments are compiler options.
function(castellan_variant PROGRAM)
  add_executable(${PROGRAM} EXCLUDE_FROM_ALL src/main.cc)
  target_link_libraries(${PROGRAM} PRIVATE castellan_cli)
  get_target_property(RPATH castellan BUILD_RPATH)
  set_target_properties(${PROGRAM} PROPERTIES BUILD_RPATH "${RPATH}")
  foreach(NAME ${PROFILED_LIBRARIES})
    get_target_property(SOURCES castellan_${NAME} SOURCES)
    add_library(${PROGRAM}_${NAME} OBJECT EXCLUDE_FROM_ALL ${SOURCES})
    target_link_libraries(${PROGRAM}_${NAME} PRIVATE castellan_${NAME})
    # -dumpdir gives both variants the same file for their counts. ccache does not know that file.
    target_compile_options(${PROGRAM}_${NAME} PRIVATE $<TARGET_PROPERTY:castellan_${NAME},COMPILE_OPTIONS>
      "SHELL:-include common/base/precompiled.h" -dumpdir ${PROFILE}/ ${ARGN})
    set_target_properties(${PROGRAM}_${NAME} PROPERTIES CXX_COMPILER_LAUNCHER "" EXPORT_COMPILE_COMMANDS OFF)
    target_link_libraries(${PROGRAM} PRIVATE ${PROGRAM}_${NAME})
  endforeach()
endfunction()

castellan_variant(castellan-instrumented -fprofile-generate -g0)
target_link_options(castellan-instrumented PRIVATE -fprofile-generate)

cmake_path(GET CMAKE_BINARY_DIR FILENAME PRESET)
add_custom_command(OUTPUT ${PROFILE}/trained.h
  COMMAND ${CMAKE_COMMAND} -E rm -rf ${PROFILE}
  COMMAND ${CMAKE_COMMAND} -E env CASTELLAN_BIN=$<TARGET_FILE:castellan-instrumented> BENCH_PRESET=${PRESET}
    python3 ${CMAKE_SOURCE_DIR}/bench/train.py
  COMMAND ${CMAKE_COMMAND} -E touch ${PROFILE}/trained.h
  DEPENDS castellan-instrumented bench_keyed bench/train.py COMMENT "Training on three local nodes" VERBATIM)
add_custom_target(castellan_profile DEPENDS ${PROFILE}/trained.h)

# The empty header makes each object depend on the counts. Code that the training misses is optimised as usual.
castellan_variant(castellan-profiled -fprofile-use -fprofile-correction -fprofile-partial-training -include ${PROFILE}/trained.h)
foreach(NAME ${PROFILED_LIBRARIES})
  add_dependencies(castellan-profiled_${NAME} castellan_profile)
endforeach()
