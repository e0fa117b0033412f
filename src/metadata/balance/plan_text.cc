// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The words for rules and problems.

#include <fmt/format.h>

#include <map>

#include "metadata/balance/planner.h"

namespace castellan::balance {

namespace {

std::string reason_of(Problem::Kind kind, const Settings& settings) {
  using enum Problem::Kind;
  const int limit = settings.disk_limit_percent;
  switch (kind) {
    case too_few_brokers:
      return "Too few running brokers accept replicas. Add or start a broker, or lower the replication factor";
    case no_room:
      return fmt::format("No disk has room below its limit of {} %. Add a broker or disk space, or raise the limit",
                         limit);
    case loses_rack:
      return "The partition would lose a rack, because the other brokers of that rack are fenced or lack disk space. "
             "Start them, add space, or drain them too";
    case stops_writes:
      return "A broker of Apache Kafka would refuse acks=all during the copy, because the "
             "topic has fewer replicas than min.insync.replicas. Set that to the number of its replicas first";
    case rack_missing:
      return "Only the other brokers have a rack, so the cluster is not rebalanced. Set broker.rack on all brokers or "
             "on none";
    case below_min_isr: return "The replication factor would be below min.insync.replicas. Lower that setting first";
    case no_leader: return "A partition without a leader cannot be copied. Start a broker that has its records";
    case none_in_sync:
      return "No in-sync replica is confirmed, so the one that would be removed may have the only copy. Start or "
             "repair the partition's brokers";
    case no_room_in_rack:
      return fmt::format("Replicas share a rack, because no disk in another rack has room below its limit of {} %",
                         limit);
    case disk_over_limit:
      return fmt::format("The disk is above its limit of {} %, and no replica can leave it. Add disk space", limit);
    case broker_fenced: break;
  }
  return "A fenced broker has replicas, so the cluster is not rebalanced. Start that broker, or decommission it";
}

}  // namespace

std::string first_names(const std::vector<std::string>& names) {
  constexpr size_t shown = 10;
  const auto end = names.begin() + static_cast<ptrdiff_t>(std::min(shown, names.size()));
  const std::string rest = names.size() > shown ? fmt::format(" and {} more", names.size() - shown) : "";
  return fmt::format("{}{}", fmt::join(names.begin(), end, ", "), rest);
}

std::vector<std::string> describe(const Model& model, const Settings& settings, const std::vector<Problem>& problems) {
  std::map<Problem::Kind, std::vector<std::string>> names;
  for (const Problem& one : problems) {
    names[one.kind].push_back(one.is_of_broker() ? fmt::format("broker {}", model.brokers[one.subject].id)
                                                 : model.name_of(model.partitions[one.subject]));
  }
  std::vector<std::string> lines;
  for (auto& [kind, subjects] : names) {
    std::ranges::sort(subjects);
    lines.push_back(fmt::format("{}: {}.", first_names(subjects), reason_of(kind, settings)));
  }
  return lines;
}

std::string_view rule_name(Rule rule) {
  constexpr std::string_view names[] = {"evacuate", "replication-factor", "racks", "disks", "spread", "leaders"};
  return names[static_cast<size_t>(rule)];
}

}  // namespace castellan::balance
