# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# A row of src/layers.txt is a library. castellan_library(NAME ...) makes the target castellan_NAME of all *.cc files of its folder
# and, when it has *_test.cc files, the test program NAME_test of them and of the test_*.cc that they share.

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/layers.txt)
file(STRINGS ${CMAKE_SOURCE_DIR}/src/layers.txt ROWS REGEX "^[a-z]")
set(CASTELLAN_FOLDERS)
foreach(ROW ${ROWS})
  separate_arguments(ROW)
  list(FILTER ROW EXCLUDE REGEX "^$")
  list(POP_FRONT ROW FOLDER NAME)
  list(APPEND CASTELLAN_FOLDERS ${FOLDER})
  set(CASTELLAN_FOLDER_OF_${NAME} ${FOLDER})
  set(CASTELLAN_USED_BY_${NAME} ${ROW})
endforeach()

option(CASTELLAN_FUZZ "build the fuzz targets (needs clang)" OFF)
set(CASTELLAN_SANITIZE "" CACHE STRING "sanitizers, e.g. address,undefined or thread")
# What a header costs is paid once for so many files of a folder: the build takes a third of the time. 0 compiles each file alone,
# which an editor's tools and a check for missing includes want.
set(CASTELLAN_FILES_AT_ONCE 16 CACHE STRING "files of one folder that are compiled together; 0: none")
option(CASTELLAN_PLANTED_FAULTS "keep the hooks of common/base/planted_fault.h, which the simulator needs" OFF)
option(CASTELLAN_BUILD_SOON "leave out the passes of gcc's -O1 that cost more time than they win" OFF)

# Files that include so many of LIST's each, in their place. They name them as includes do, not by this checkout's path: so
# checkouts can share a compiler cache, and a failed CHECK names src/FOLDER/FILE.
function(castellan_compile_together NAME LIST)
  set(REST ${${LIST}})
  set(TOGETHER)
  set(NUMBER 0)
  while(REST AND CASTELLAN_FILES_AT_ONCE GREATER 1)
    list(SUBLIST REST 0 ${CASTELLAN_FILES_AT_ONCE} GROUP)
    list(REMOVE_ITEM REST ${GROUP})
    list(TRANSFORM GROUP REPLACE "^${CMAKE_CURRENT_SOURCE_DIR}/(.*)$" "#include \"\\1\"\n")
    list(JOIN GROUP "" GROUP)
    set(FILE ${CMAKE_BINARY_DIR}/together/${NAME}_${NUMBER}.cc)
    file(CONFIGURE OUTPUT ${FILE} CONTENT "${GROUP}" @ONLY)   # touched only when it changes
    list(APPEND TOGETHER ${FILE})
    math(EXPR NUMBER "${NUMBER} + 1")
  endwhile()
  set(${LIST} ${TOGETHER} ${REST} PARENT_SCOPE)
endfunction()

# Precompiles a header of common/base for the target, and for those that reuse it. In angle brackets, since the path of this checkout
# would make each one's different. ccache takes the .sum beside the result for its content.
function(castellan_precompile TARGET HEADER)
  target_precompile_headers(${TARGET} PRIVATE <common/base/${HEADER}>)
  set(SOURCES ${CMAKE_SOURCE_DIR}/src/common/base/precompiled.h ${CMAKE_SOURCE_DIR}/src/common/base/${HEADER})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${SOURCES})
  set(SUM "${CMAKE_CXX_COMPILER_VERSION} fmt ${fmt_VERSION} gtest ${GTest_VERSION}")
  foreach(SOURCE ${SOURCES})
    file(SHA256 ${SOURCE} HASH)
    string(APPEND SUM " ${HASH}")
  endforeach()
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${TARGET}.dir/cmake_pch.hxx.gch.sum "${SUM}\n")
endfunction()

# Text files as constants in generated/OUTPUT, named after them: page.css is page_css.
function(castellan_embed OUTPUT)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  set(CONSTANTS "")
  foreach(FILE ${ARGN})
    file(READ ${FILE} TEXT)
    get_filename_component(NAME ${FILE} NAME)
    string(MAKE_C_IDENTIFIER ${NAME} NAME)
    string(APPEND CONSTANTS "constexpr std::string_view ${NAME} = R\"embedded(${TEXT})embedded\";\n")
  endforeach()
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/${OUTPUT} CONTENT "@CONSTANTS@" @ONLY)
endfunction()

# The names and types of one scope's settings, sorted, as the array SCOPE_declarations. Appends it to the variable OUTPUT.
function(castellan_declare_keys OUTPUT SCOPE)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  set(ROWS)
  foreach(FILE ${ARGN})
    file(READ ${FILE} TEXT)
    string(REGEX MATCHALL "\n(key|hidden)\\(\"[^\"]+\", [A-Z]+" FOUND "${TEXT}")
    list(APPEND ROWS ${FOUND})
  endforeach()
  list(TRANSFORM ROWS REPLACE "^\n[a-z]+\\((.+), ([A-Z]+)$" "    {\\1, Type::\\2},\n")
  list(SORT ROWS)
  list(JOIN ROWS "" ROWS)
  set(${OUTPUT} "${${OUTPUT}}inline constexpr KeyDeclaration ${SCOPE}_declarations[] = {\n${ROWS}};\n" PARENT_SCOPE)
endfunction()

add_library(castellan_flags INTERFACE)
target_compile_options(castellan_flags INTERFACE -Wall -Wextra -Wno-missing-field-initializers -Wno-invalid-offsetof -Werror=return-type -Werror=switch
  -Werror=unused-result -fno-omit-frame-pointer -fsigned-char)   # on ARM a char is unsigned by default
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  # A fused multiply-add rounds once, where Java and baseline x86-64 round twice. -Wpsabi only reports changes since gcc 9.
  target_compile_options(castellan_flags INTERFACE -ffp-contract=off -Wno-psabi)
endif()
target_include_directories(castellan_flags INTERFACE ${CMAKE_SOURCE_DIR}/src ${CMAKE_BINARY_DIR}/generated)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # gcc collects its garbage from 128 MB on, and finds little: that is a tenth of its time. scripts/build counts on 2 GB a job.
  target_compile_options(castellan_flags INTERFACE --param=ggc-min-heapsize=1000000)
  # Nearly all that -O1 wins in this code is won by inlining. Without these passes a file takes a quarter less.
  set(CASTELLAN_FEWER_PASSES tree-pta ipa-modref ipa-pure-const ipa-reference tree-dominator-opts tree-loop-optimize move-loop-invariants dse
      tree-dse forward-propagate tree-sink tree-reassoc tree-bit-ccp cprop-registers shrink-wrap)
  list(TRANSFORM CASTELLAN_FEWER_PASSES PREPEND -fno-)
  list(APPEND CASTELLAN_FEWER_PASSES -Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow)   # they need those passes
  if(CASTELLAN_BUILD_SOON)
    target_compile_options(castellan_flags INTERFACE ${CASTELLAN_FEWER_PASSES})
  endif()
endif()
if(CASTELLAN_SANITIZE)
  target_compile_options(castellan_flags INTERFACE -fsanitize=${CASTELLAN_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(castellan_flags INTERFACE -fsanitize=${CASTELLAN_SANITIZE})
  if(CASTELLAN_SANITIZE MATCHES "address.*undefined" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # As shared libraries they are two runtimes, and what the second one says does not go where log_path says (scripts/test).
    target_link_options(castellan_flags INTERFACE -static-libasan -static-libubsan)
  elseif(CASTELLAN_SANITIZE STREQUAL "thread" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_link_options(castellan_flags INTERFACE -static-libtsan)   # The system's can be missing, or older than the compiler.
  endif()
endif()
if(NOT CASTELLAN_PLANTED_FAULTS)
  target_compile_definitions(castellan_flags INTERFACE CASTELLAN_WITHOUT_PLANTED_FAULTS)
  # At -O2, gcc 12 wrongly reports the error of a successful std::expected. The sim preset keeps this warning.
  target_compile_options(castellan_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()
if(CASTELLAN_FUZZ)
  target_compile_options(castellan_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()

# RELEASE_FILES_AT_ONCE makes the units of a release build smaller, so that a long one does not keep the other cores waiting.
# It should divide 48. Files then share a unit only if they do so in the dev preset, where a name clash would show.
function(castellan_library NAME)
  cmake_parse_arguments(A "" "RELEASE_FILES_AT_ONCE" "LINK;EXCLUDE;APART;FOR_TESTS" ${ARGN})
  if(CMAKE_BUILD_TYPE STREQUAL "Release" AND A_RELEASE_FILES_AT_ONCE LESS CASTELLAN_FILES_AT_ONCE)
    set(CASTELLAN_FILES_AT_ONCE ${A_RELEASE_FILES_AT_ONCE})
  endif()
  set(HOME ${CASTELLAN_FOLDER_OF_${NAME}})
  file(GLOB SOURCES CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${HOME}/*.cc ${CMAKE_CURRENT_SOURCE_DIR}/${HOME}/*/*.cc)
  foreach(FOLDER ${CASTELLAN_FOLDERS})
    if(FOLDER MATCHES "^${HOME}/")   # another library inside this folder
      list(FILTER SOURCES EXCLUDE REGEX "/${FOLDER}/[^/]*$")
    endif()
  endforeach()
  set(TESTS ${SOURCES})
  list(FILTER TESTS INCLUDE REGEX "(_test|/test_[a-z_]+)\\.cc$")
  list(FILTER SOURCES EXCLUDE REGEX "(_test|/test_[a-z_]+)\\.cc$")
  if(NOT CASTELLAN_PLANTED_FAULTS)
    foreach(FILE ${TESTS})   # tests that plant a fault cannot be built
      file(STRINGS ${FILE} PLANTS REGEX "ScopedFault" LIMIT_COUNT 1)
      if(PLANTS)
        list(REMOVE_ITEM TESTS ${FILE})
      endif()
    endforeach()
  endif()
  foreach(FILE ${A_EXCLUDE})
    list(REMOVE_ITEM SOURCES ${CMAKE_CURRENT_SOURCE_DIR}/${HOME}/${FILE})
  endforeach()
  set(FOR_TESTS)   # what only the tests use, but with the flags of the library, as it has much to do: files, or subfolders
  foreach(PART ${A_FOR_TESTS})
    set(INSIDE ${SOURCES})
    list(FILTER INSIDE INCLUDE REGEX "/${HOME}/${PART}(/[^/]*)?$")
    list(REMOVE_ITEM SOURCES ${INSIDE})
    list(APPEND FOR_TESTS ${INSIDE})
  endforeach()
  if(SOURCES)
    set(GROUPS)
    foreach(FOLDER ${A_APART})   # large subfolders, whose files are compiled with each other only
      set(INSIDE ${SOURCES})
      list(FILTER INSIDE INCLUDE REGEX "/${HOME}/${FOLDER}/[^/]*$")
      list(FILTER SOURCES EXCLUDE REGEX "/${HOME}/${FOLDER}/[^/]*$")
      castellan_compile_together(${NAME}_${FOLDER} INSIDE)
      list(APPEND GROUPS ${INSIDE})
    endforeach()
    castellan_compile_together(${NAME} SOURCES)
    add_library(castellan_${NAME} STATIC ${SOURCES} ${GROUPS})
    set(KIND PUBLIC)
    if(NAME STREQUAL "base")
      castellan_precompile(castellan_base precompiled.h)
    elseif(NOT CASTELLAN_NO_PCH)
      target_precompile_headers(castellan_${NAME} REUSE_FROM castellan_base)
    endif()
  else()
    add_library(castellan_${NAME} INTERFACE)
    set(KIND INTERFACE)
  endif()
  list(TRANSFORM CASTELLAN_USED_BY_${NAME} PREPEND castellan_ OUTPUT_VARIABLE USED)
  target_link_libraries(castellan_${NAME} ${KIND} castellan_flags ${USED} ${A_LINK})
  if(TESTS AND BUILD_TESTING)
    unset(CASTELLAN_FILES_AT_ONCE)   # the cache's value applies again
    castellan_compile_together(${NAME}_test TESTS)
    add_executable(${NAME}_test ${TESTS})
    target_compile_options(${NAME}_test PRIVATE -O0)   # their time goes by in the libraries, and in the compiler
    set_target_properties(${NAME}_test PROPERTIES CASTELLAN_UNOPTIMISED ON)
    target_compile_definitions(${NAME}_test PRIVATE CASTELLAN_SOURCE_DIR="${CMAKE_SOURCE_DIR}")   # tests find their data by it
    if(NAME STREQUAL "base")
      castellan_precompile(base_test precompiled_for_tests.h)
    else()
      target_precompile_headers(${NAME}_test REUSE_FROM base_test)
    endif()
    target_link_libraries(${NAME}_test PRIVATE castellan_${NAME} GTest::gtest GTest::gtest_main Threads::Threads)
    if(FOR_TESTS)
      castellan_compile_together(${NAME}_for_tests FOR_TESTS)
      add_library(castellan_${NAME}_for_tests OBJECT ${FOR_TESTS})
      target_precompile_headers(castellan_${NAME}_for_tests REUSE_FROM castellan_base)
      target_link_libraries(castellan_${NAME}_for_tests PRIVATE castellan_${NAME})
      target_link_libraries(${NAME}_test PRIVATE castellan_${NAME}_for_tests)
    endif()
    add_test(NAME ${NAME}_test COMMAND ${NAME}_test --gtest_brief=1 WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_property(GLOBAL APPEND PROPERTY CASTELLAN_TESTS ${NAME}_test)
  endif()
endfunction()
