// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The commands of `castellan pod`, which the Helm chart runs (doc/operations/kubernetes.md). They block, and print
// their progress to standard output. Thread: any one.

#pragma once

#include "client/admin/admin.h"
#include "common/config/server_config.h"
#include "tools/arguments/parsed.h"
#include "tools/environment.h"

namespace castellan::cli::pod {

// Writes server.properties, and formats the volume if it is empty.
Result<void> prepare(const Parsed& parsed, Environment& environment);
// Its two steps. Both wait without a time limit for what they need.
Result<config::ServerConfig> write_config(const Parsed& parsed, Environment& environment);
Result<void> prepare_volume(const config::ServerConfig& server, const Parsed& parsed, Environment& environment);

// Fails if the nodes that a scale-down would remove are still needed. With --balance-timeout it first drains them.
Result<void> check_scale(const Parsed& parsed, Environment& environment);
// Removes those nodes from the quorum and the cluster once their pods are gone.
Result<void> finish_scale(const Parsed& parsed, Environment& environment);
// Its last step. It removes the chart's cordons from the brokers that stay, and rebalances. A failure is only printed,
// because the upgrade itself has succeeded.
void fill_new_brokers(client::admin::Admin& admin, const Parsed& parsed, Environment& environment);

// Keeps the SCRAM users equal to the files of a folder. Returns only for invalid options.
Result<void> sync_users(const Parsed& parsed, Environment& environment);

// The connection to `addresses`, by --command-property. Reads the keystores again on each call.
Result<client::ClusterOptions> connection_of(const Parsed& parsed, std::string_view addresses);

// The pause between two attempts. It prints a reason when that is new.
class Retry {
 public:
  explicit Retry(Environment& environment) : environment_(environment) {}
  void pause(const std::string& reason);

 private:
  Environment& environment_;
  std::string last_reason_;
};

}  // namespace castellan::cli::pod
