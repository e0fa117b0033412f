# SPDX-License-Identifier: Apache-2.0
# Castellan authors
# bench/run builds what it needs; nothing here is part of a normal build.
add_executable(bench_load EXCLUDE_FROM_ALL load.cc)
target_link_libraries(bench_load PRIVATE castellan_base)
add_executable(bench_echo EXCLUDE_FROM_ALL echo.cc)
target_link_libraries(bench_echo PRIVATE castellan_base)
add_executable(bench_image EXCLUDE_FROM_ALL image.cc)
target_link_libraries(bench_image PRIVATE castellan_image)
add_executable(bench_checkpoint EXCLUDE_FROM_ALL checkpoint.cc)
target_link_libraries(bench_checkpoint PRIVATE castellan_log castellan_image)
add_executable(bench_acl_index EXCLUDE_FROM_ALL acl_index.cc)
target_link_libraries(bench_acl_index PRIVATE castellan_security)
add_executable(bench_replay EXCLUDE_FROM_ALL replay.cc)
target_link_libraries(bench_replay PRIVATE castellan_record OpenSSL::SSL Threads::Threads)
add_library(bench_lock_times MODULE EXCLUDE_FROM_ALL lock_times.cc)
target_link_libraries(bench_lock_times PRIVATE ${CMAKE_DL_LIBS})
add_executable(bench_keyed EXCLUDE_FROM_ALL keyed_load/clients.cc keyed_load/connection.cc keyed_load/consumer.cc
  keyed_load/discovery.cc keyed_load/main.cc keyed_load/options.cc keyed_load/producer.cc)
set_target_properties(bench_keyed PROPERTIES UNITY_BUILD ON)
target_link_libraries(bench_keyed PRIVATE castellan_record)
add_executable(bench_sync_limit EXCLUDE_FROM_ALL sync_limit.cc)
target_link_libraries(bench_sync_limit PRIVATE castellan_base Threads::Threads)
