// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/run_server.h"

#include <malloc.h>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "server/node/descriptors.h"
#include "server/node/logging/server_log.h"
#include "server/node/observability/service_manager.h"
#include "server/node/server.h"
#include "server/node/stop_signals.h"

namespace castellan::node {
namespace {

constexpr std::chrono::milliseconds readiness_poll{100};

// Returns false if a stop signal comes before the node is ready.
bool report_readiness(const Server& server, ServiceManager& manager, StopSignals& signals) {
  if (!manager.is_present()) return true;
  for (auto reason = server.not_ready_because(); !reason.empty(); reason = server.not_ready_because()) {
    manager.report_not_ready(reason);
    if (signals.wait_for(readiness_poll)) return false;
  }
  manager.report_ready();
  return true;
}

}  // namespace

// A limit on data counts the whole stack of each thread, by default 8 MiB. The JVM has 1 MiB too.
static void use_small_thread_stacks() {
  pthread_attr_t attributes;
  if (::pthread_getattr_default_np(&attributes) != 0) return;
  if (::pthread_attr_setstacksize(&attributes, 1 << 20) == 0) ::pthread_setattr_default_np(&attributes);
  ::pthread_attr_destroy(&attributes);
}

int run_server(const config::ServerConfig& config, config::ConfigMap unresolved) {
  // One heap for all threads. glibc's heaps of single threads grow page by page, a system call and a fault each, and what one
  // thread frees another cannot use; the metadata goes from thread to thread, and would live in all of them.
  // Many reactors would wait for that heap's lock, so then there is one for each.
  const size_t reactors = reactor_count(config);
  ::mallopt(M_ARENA_MAX, reactors <= 2 ? 1 : static_cast<int>(reactors));
  raise_descriptor_limit();
  use_small_thread_stacks();
  set_up_log(config);
  StopSignals signals;
  Server server(config, std::move(unresolved));
  if (auto opened = server.open(); !opened) {
    spdlog::error("{}", opened.error().message);
    return 1;
  }
  server.start();
  ServiceManager manager;
  if (report_readiness(server, manager, signals)) signals.wait();
  const std::string failure = server.failure();
  if (!failure.empty()) {
    spdlog::error("{}", failure);
    // The disk or the quorum has failed: nothing more is promised, so nothing is written any more. The other threads run until the end, and
    // log: so the logger is not taken apart, only silent, and the reason stays the last line.
    spdlog::default_logger_raw()->set_level(spdlog::level::off);
    ::_exit(1);
  }
  manager.report_stopping();
  server.stop();
  if (server.is_logging_in()) ::_exit(0);  // all is on disk, and the Kerberos library waits for a silent server for ever
  return 0;
}

}  // namespace castellan::node
