# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# What each library of src/layers.txt needs from outside.

castellan_library(base LINK fmt::fmt nlohmann_json::nlohmann_json PkgConfig::ISAL ${CMAKE_DL_LIBS})
castellan_library(metrics LINK fmt::fmt)

# What common/config/typed_key.h checks names against.
set(KEYS ${CMAKE_CURRENT_SOURCE_DIR}/common/config/keys)
file(GLOB BROKER_KEYS CONFIGURE_DEPENDS ${KEYS}_*.inc)
list(REMOVE_ITEM BROKER_KEYS ${KEYS}_topic.inc ${KEYS}_group_settings.inc ${KEYS}_client_metrics.inc)
castellan_declare_keys(DECLARATIONS broker ${BROKER_KEYS})
castellan_declare_keys(DECLARATIONS topic ${KEYS}_topic.inc)
castellan_declare_keys(DECLARATIONS group ${KEYS}_group_settings.inc)
castellan_declare_keys(DECLARATIONS client_metrics ${KEYS}_client_metrics.inc)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/common/config/key_declarations.inc CONTENT "@DECLARATIONS@" @ONLY)
castellan_library(config LINK PkgConfig::RE2)
castellan_library(logging LINK spdlog::spdlog)

# The messages: schemac turns schema/*.msg into one header each and into tables, compiled in a handful of files.
castellan_library(schemac LINK fmt::fmt EXCLUDE main.cc)
add_executable(schemac protocol/schemac/main.cc)
target_link_libraries(schemac PRIVATE castellan_schemac)
file(GLOB MESSAGES CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/schema/*/*.msg)
set(GENERATED ${CMAKE_BINARY_DIR}/generated)
set(MESSAGE_TABLES ${GENERATED}/protocol/wire/registry.cc)
foreach(SHARD RANGE 3)
  list(APPEND MESSAGE_TABLES ${GENERATED}/protocol/wire/messages_${SHARD}.cc)
endforeach()
add_custom_command(OUTPUT ${GENERATED}/protocol/wire/messages.stamp
  BYPRODUCTS ${MESSAGE_TABLES} ${GENERATED}/protocol/wire/api_key.h ${GENERATED}/protocol/wire/any_metadata_record.h
  COMMAND schemac ${GENERATED} 4 ${MESSAGES}
  COMMAND ${CMAKE_COMMAND} -E touch ${GENERATED}/protocol/wire/messages.stamp
  DEPENDS schemac ${MESSAGES} COMMENT "schemac: messages from schema/" VERBATIM)
add_custom_target(castellan_messages DEPENDS ${GENERATED}/protocol/wire/messages.stamp)

castellan_library(wire LINK nlohmann_json::nlohmann_json)
if(CASTELLAN_SANITIZE MATCHES "undefined" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Their straight-line code (protocol/wire/flat.h) asks at compile time which table entries are null. While gcc looks for null pointers at run time, no
  # address is a constant that is known not to be null.
  set_source_files_properties(${MESSAGE_TABLES} PROPERTIES COMPILE_OPTIONS "-fno-sanitize=null,nonnull-attribute,returns-nonnull-attribute")
endif()
target_sources(castellan_wire PRIVATE ${MESSAGE_TABLES})
set_source_files_properties(${MESSAGE_TABLES} PROPERTIES GENERATED TRUE)
add_dependencies(castellan_wire castellan_messages)
castellan_library(record LINK castellan::xxhash ZLIB::ZLIB PkgConfig::DEFLATE PkgConfig::LZ4 zstd::libzstd_shared ${SNAPPY} castellan::snappy)
castellan_library(raft FOR_TESTS explorer)
castellan_library(client_metrics LINK PkgConfig::RE2)
castellan_library(image)
castellan_library(security LINK OpenSSL::Crypto)
castellan_library(balance LINK castellan::boost)
castellan_library(diagnosis)
castellan_library(history)
castellan_library(controller RELEASE_FILES_AT_ONCE 24)
castellan_library(partition)
castellan_library(runtime)
castellan_library(transaction LINK PkgConfig::RE2)
castellan_library(share)
castellan_library(group LINK PkgConfig::RE2 FOR_TESTS fuzzing)
castellan_library(io)
castellan_library(log LINK OpenSSL::Crypto)
castellan_library(java_compat LINK PkgConfig::PCRE2)
castellan_library(tls LINK OpenSSL::SSL)
castellan_library(http LINK ${CMAKE_DL_LIBS})
castellan_library(sasl LINK PkgConfig::KERBEROS nlohmann_json::nlohmann_json)
castellan_library(client APART records)
castellan_library(quorum LINK spdlog::spdlog FOR_TESTS testing.cc)
castellan_library(catalog)

castellan_library(objects LINK OpenSSL::Crypto zstd::libzstd_shared nlohmann_json::nlohmann_json)

castellan_library(stores LINK OpenSSL::Crypto ${PUGIXML} Threads::Threads nlohmann_json::nlohmann_json)

castellan_library(store LINK spdlog::spdlog)
castellan_library(fetcher LINK spdlog::spdlog)
castellan_library(coordinator LINK spdlog::spdlog)
castellan_library(share_fetch)
castellan_library(tier LINK spdlog::spdlog)
castellan_library(broker RELEASE_FILES_AT_ONCE 24 LINK spdlog::spdlog)
castellan_library(net LINK castellan::boost spdlog::spdlog Threads::Threads)
file(GLOB WEB_FILES CONFIGURE_DEPENDS server/web_ui/web/*)
castellan_embed(server/web_ui/embedded.inc ${WEB_FILES})
castellan_library(web_ui LINK nlohmann_json::nlohmann_json)
castellan_library(forwarding)
castellan_library(node LINK spdlog::spdlog Threads::Threads)
add_custom_target(castellan_commit BYPRODUCTS ${GENERATED}/build_commit.cc COMMENT "Reading the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${GENERATED}/build_commit.cc -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
target_sources(castellan_node PRIVATE ${GENERATED}/build_commit.cc)
if(BUILD_TESTING OR CASTELLAN_PLANTED_FAULTS)
  castellan_library(leadership)
  castellan_library(sim EXCLUDE main.cc command_line.cc planted_server.cc
    APART cluster losses workloads tiered)
endif()
set(EXAMPLES ${CMAKE_SOURCE_DIR}/config)
castellan_embed(tools/dev/embedded.inc ${EXAMPLES}/combined.properties ${EXAMPLES}/cluster.properties
  ${EXAMPLES}/dev.properties ${EXAMPLES}/tiered.properties)
set(LIST_FLAGS ${CMAKE_COMMAND} -DTOOLS=${CMAKE_CURRENT_SOURCE_DIR}/tools -DOUTPUT=${GENERATED}/tools/flag_names.inc
  -P ${CMAKE_SOURCE_DIR}/cmake/flag_names.cmake)
execute_process(COMMAND ${LIST_FLAGS} COMMAND_ERROR_IS_FATAL ANY)   # The lint needs the list without a build.
add_custom_target(castellan_flag_names BYPRODUCTS ${GENERATED}/tools/flag_names.inc COMMAND ${LIST_FLAGS}
  COMMENT "Listing the tools' options" VERBATIM)
castellan_library(cli LINK Iconv::Iconv nlohmann_json::nlohmann_json
  APART admin arguments backup balance container dev doctor groups pod produce_consume quorum records restore shell usage)
add_dependencies(castellan_cli castellan_flag_names)

add_executable(castellan main.cc)
target_link_libraries(castellan PRIVATE castellan_cli)
# The .deb keeps the libraries there whose names change between releases of Debian (packaging/deb/build).
set_property(TARGET castellan APPEND PROPERTY BUILD_RPATH /usr/lib/castellan)
if(CASTELLAN_PLANTED_FAULTS)
  find_package(CLI11 REQUIRED)
  add_executable(castellan-sim sim/main.cc sim/command_line.cc)
  target_precompile_headers(castellan-sim REUSE_FROM castellan_base)
  target_link_libraries(castellan-sim PRIVATE castellan_sim CLI11::CLI11)
  # The server with a planted fault. Only test/interop/linearizability needs it, so scripts/test builds it on demand.
  add_executable(castellan-planted EXCLUDE_FROM_ALL main.cc sim/planted_server.cc)
  target_precompile_headers(castellan-planted REUSE_FROM castellan_base)
  target_link_libraries(castellan-planted PRIVATE castellan_cli)
endif()

# At -O2, gcc reports unreachable paths of std::vector's resize and assign, in wire::Writer::extend and report_log.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_BUILD_TYPE STREQUAL "Release")
  foreach(NAME broker partition runtime)
    target_compile_options(castellan_${NAME} PRIVATE -Wno-array-bounds)
  endforeach()
endif()
