// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// After an upgrade, new brokers get their share of the replicas.

#include <ostream>

#include "tools/balance/commands.h"
#include "tools/balance/cordons.h"
#include "tools/pod/commands.h"

namespace castellan::cli::pod {
namespace {

using client::admin::Ids;

// A broker without replicas counts as new too, because a rollback and `helm template` do not know the previous size.
Result<Ids> find_new_brokers(client::admin::Admin& admin, const Parsed& parsed) {
  TRY(const auto topics, all_topics(admin));
  std::set<int32_t> with_replicas;
  for (const auto& [name, topic] : topics.by_name) {
    for (const auto& [index, partition] : topic.partitions)
      with_replicas.insert(partition.replicas.begin(), partition.replicas.end());
  }
  Ids found;
  for (int64_t ordinal = 0; ordinal < parsed.integer("brokers", 0); ++ordinal) {
    const auto id = static_cast<int32_t>(parsed.integer("first-broker-id", 0) + ordinal);
    if (ordinal >= parsed.integer("previous-brokers", INT32_MAX) || !with_replicas.contains(id)) found.push_back(id);
  }
  return found;
}

Result<void> wait_until_running(client::admin::Admin& admin, const Ids& brokers, client::Deadline deadline,
                                Environment& environment) {
  for (Retry retry(environment);;) {
    const Ids missing = balance::without(brokers, balancer::running_brokers(admin).value_or(Ids()));
    if (missing.empty()) return {};
    const std::string reason = fmt::format("broker {} does not run", missing.front());
    if (deadline.over()) return fail(ErrorCode::REQUEST_TIMED_OUT, "{}", reason);
    retry.pause(reason);
  }
}

Result<void> undrain_and_rebalance(client::admin::Admin& admin, const Parsed& parsed, Environment& environment) {
  const std::chrono::seconds timeout(parsed.integer("balance-timeout", 0));
  const auto ends_at = std::chrono::steady_clock::now() + timeout;
  TRY(const Ids brokers, find_new_brokers(admin, parsed));
  TRY_VOID(wait_until_running(admin, brokers, client::Deadline::in(timeout), environment));
  bool has_receiver = false;
  TRY(const Ids running, balancer::running_brokers(admin));
  for (const int32_t id : running) {
    const int64_t ordinal = id - parsed.integer("first-broker-id", 0);
    if (ordinal < 0 || ordinal >= parsed.integer("brokers", 0)) continue;
    // An older broker may be restarting for this upgrade. It has the mark if a scale-down was given up.
    const auto settings = balancer::describe_dynamic_settings(admin, id);
    if (!settings) continue;
    if (settings->contains(balancer::chart_cordon_mark)) {
      TRY_VOID(balancer::run_for_chart({"undrain", "--brokers", std::to_string(id)}, admin.options(), environment));
      has_receiver = true;
    }
    has_receiver |= balance::contains(brokers, id) && !settings->contains("cordoned.log.dirs");
  }
  if (!has_receiver) return {};
  const auto left = std::chrono::ceil<std::chrono::seconds>(ends_at - std::chrono::steady_clock::now()).count();
  return balancer::run_for_chart({"rebalance", "--timeout", std::to_string(std::max<int64_t>(left, 1))},
                                 admin.options(), environment);
}

}  // namespace

void fill_new_brokers(client::admin::Admin& admin, const Parsed& parsed, Environment& environment) {
  if (const auto done = undrain_and_rebalance(admin, parsed, environment); !done) {
    environment.out << fmt::format("The cluster is not rebalanced: {}\nRun `castellan balance status`.\n",
                                   done.error().message);
  }
}

}  // namespace castellan::cli::pod
