# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# The layers, from the bottom up. A library may use those in its DEPS and what they use; scripts/layers has the same table.

castellan_library(base LINK fmt::fmt)
castellan_library(metrics DEPS base LINK fmt::fmt)
castellan_library(config DEPS base)

# The messages: schemac turns schema/*.msg into one header each and into tables, compiled in a handful of files.
castellan_library(schemac DEPS base LINK fmt::fmt EXCLUDE main.cc)
add_executable(schemac schemac/main.cc)
target_link_libraries(schemac PRIVATE castellan_schemac)
file(GLOB MESSAGES CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/schema/*/*.msg)
set(GENERATED ${CMAKE_BINARY_DIR}/generated)
set(MESSAGE_TABLES ${GENERATED}/wire/registry.cc)
foreach(SHARD RANGE 3)
  list(APPEND MESSAGE_TABLES ${GENERATED}/wire/messages_${SHARD}.cc)
endforeach()
add_custom_command(OUTPUT ${GENERATED}/wire/messages.stamp
  BYPRODUCTS ${MESSAGE_TABLES} ${GENERATED}/wire/api_key.h ${GENERATED}/wire/any_metadata_record.h
  COMMAND schemac ${GENERATED} 4 ${MESSAGES}
  COMMAND ${CMAKE_COMMAND} -E touch ${GENERATED}/wire/messages.stamp
  DEPENDS schemac ${MESSAGES} COMMENT "schemac: messages from schema/" VERBATIM)
add_custom_target(castellan_messages DEPENDS ${GENERATED}/wire/messages.stamp)

castellan_library(wire DEPS base LINK nlohmann_json::nlohmann_json)
if(CASTELLAN_SANITIZE MATCHES "undefined" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # Their straight-line code (wire/flat.h) asks at compile time which table entries are null. While gcc looks for null pointers at run time, no
  # address is a constant that is known not to be null.
  set_source_files_properties(${MESSAGE_TABLES} PROPERTIES COMPILE_OPTIONS "-fno-sanitize=null,nonnull-attribute,returns-nonnull-attribute")
endif()
target_sources(castellan_wire PRIVATE ${MESSAGE_TABLES})
set_source_files_properties(${MESSAGE_TABLES} PROPERTIES GENERATED TRUE)
add_dependencies(castellan_wire castellan_messages)
castellan_library(record DEPS wire base LINK ZLIB::ZLIB PkgConfig::LZ4 zstd::libzstd_shared Snappy::snappy)
castellan_library(raft DEPS record wire base FOR_TESTS explorer)
castellan_library(telemetry DEPS record wire config metrics base LINK PkgConfig::RE2)
castellan_library(image DEPS record wire config base)
castellan_library(security DEPS image record wire base LINK OpenSSL::Crypto)
castellan_library(controller DEPS security image record wire config base)
castellan_library(partition DEPS record wire base)
castellan_library(runtime DEPS wire base)
castellan_library(transaction DEPS runtime wire base LINK PkgConfig::RE2)
castellan_library(share DEPS runtime image record wire config base)
castellan_library(group DEPS security runtime image record wire config base LINK PkgConfig::RE2 FOR_TESTS fuzzing)
castellan_library(io DEPS metrics wire base)
castellan_library(log DEPS io record wire base LINK OpenSSL::Crypto)
castellan_library(jvm DEPS io config base LINK PkgConfig::PCRE2)
castellan_library(tls DEPS jvm io config base LINK OpenSSL::SSL)
castellan_library(sasl DEPS tls jvm io security wire config base LINK PkgConfig::KERBEROS ${CMAKE_DL_LIBS} nlohmann_json::nlohmann_json)
castellan_library(client DEPS sasl tls jvm io record wire config base APART records)
castellan_library(quorum DEPS log io controller image raft record wire config metrics base LINK spdlog::spdlog FOR_TESTS testing.cc)
castellan_library(store DEPS log io partition image record wire config metrics base LINK spdlog::spdlog)
castellan_library(replication DEPS store log io partition image record wire config metrics base LINK spdlog::spdlog)
castellan_library(coordinator DEPS store log io transaction share runtime group partition image record wire config metrics base LINK spdlog::spdlog)
castellan_library(delivery DEPS coordinator store log io share image record wire config metrics base)
castellan_library(broker DEPS delivery replication coordinator store log io group partition security telemetry image record wire config metrics base LINK spdlog::spdlog)
castellan_library(net DEPS io wire config metrics base LINK Boost::headers spdlog::spdlog Threads::Threads)
castellan_embed(page/embedded.inc page/web/index.html page/web/page.css page/web/page.js page/web/icon.svg)
castellan_library(page DEPS io security image wire config base LINK nlohmann_json::nlohmann_json)
# The part of node/ that needs no sockets: the simulator's brokers reach their controllers through it too.
set(FORWARDING active_controller.cc controller_versions.cc envelope.cc request_timeout.cc)
castellan_library(node DEPS forwarding page quorum broker net client log io config metrics base LINK spdlog::spdlog Threads::Threads EXCLUDE ${FORWARDING})
list(TRANSFORM FORWARDING PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/node/)
castellan_compile_together(forwarding FORWARDING)
add_library(castellan_forwarding STATIC ${FORWARDING})
target_precompile_headers(castellan_forwarding REUSE_FROM castellan_base)
target_link_libraries(castellan_forwarding PUBLIC castellan_quorum castellan_security)
castellan_library(sim DEPS forwarding quorum broker store log io controller image raft base EXCLUDE main.cc command_line.cc
  APART cluster workloads)
castellan_library(cli DEPS node quorum client log image config base LINK CLI11::CLI11 nlohmann_json::nlohmann_json
  APART admin container groups records)

add_executable(castellan main.cc)
target_link_libraries(castellan PRIVATE castellan_cli)
add_executable(castellan-sim sim/main.cc sim/command_line.cc)
target_precompile_headers(castellan-sim REUSE_FROM castellan_base)
target_link_libraries(castellan-sim PRIVATE castellan_sim CLI11::CLI11)
