# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# Each NAME_fuzz.cc is a libFuzzer target of its own; scripts/fuzz runs them. A target may use any of the libraries below.
# Without clang's fuzzer they are only compiled, so that a change which breaks one is seen at once.

set(LIBRARIES castellan_catalog castellan_log castellan_image castellan_group castellan_transaction castellan_share castellan_config castellan_record castellan_wire castellan_base)
file(GLOB_RECURSE TARGETS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
if(NOT CASTELLAN_FUZZ)
  add_library(fuzz_targets OBJECT ${TARGETS})
  target_precompile_headers(fuzz_targets REUSE_FROM castellan_base)
  target_include_directories(fuzz_targets PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(fuzz_targets PRIVATE ${LIBRARIES} castellan_sasl)
  return()
endif()

add_custom_target(fuzz_targets)
foreach(FILE ${TARGETS})
  get_filename_component(NAME ${FILE} NAME_WE)
  add_executable(${NAME} ${FILE})
  target_include_directories(${NAME} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
  if(FILE MATCHES "/fuzz/security/")
    target_link_libraries(${NAME} PRIVATE castellan_sasl)
  else()
    target_link_libraries(${NAME} PRIVATE ${LIBRARIES})
  endif()
  if(NAME STREQUAL "group_coordinator_fuzz")
    file(GLOB DRIVER CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/src/coordinator/group/fuzzing/*.cc)
    target_sources(${NAME} PRIVATE ${DRIVER})
  endif()
  target_compile_options(${NAME} PRIVATE -fsanitize=fuzzer)
  target_link_options(${NAME} PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzz_targets ${NAME})
endforeach()
