// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/other_history.h"

#include <algorithm>
#include <set>

#include "metadata/raft/control_records.h"
#include "protocol/record/reader.h"

namespace castellan::sim {
namespace {

constexpr std::string_view one_history = "one history";

// Checks the broker while it lives.
class HistoryWatch {
 public:
  HistoryWatch(World& world, Node& broker) : world_(world), broker_(broker), log_(broker.disk().log()) {
    for (const LogEntry& entry : log_.entries()) {
      if (entry.end <= broker.core()->committed_position().offset.value && changes_metadata(entry))
        changes_end_ = std::max(changes_end_, Offset{entry.end});
    }
    world_.in_other_history[broker_.id()] = [this](Node&) { look(); };
  }
  ~HistoryWatch() { world_.in_other_history.erase(broker_.id()); }

  // It has followed the other leader: that one has all of its changes, or no batch was left to compare.
  bool has_followed() const { return had_nothing_to_compare_ || continues_same_history_; }

 private:
  void look() {
    if (const raft::Core* core = broker_.core()) look_at_log(core->log());
    if (broker_.fatal().empty()) return;
    if (!broker_.fatal().contains("contradict each other") && !had_nothing_to_compare_)
      world_.report.violate(one_history, "node {} stopped by itself: {}", broker_.id(), broker_.fatal());
    broker_.kill();
  }

  void look_at_log(const raft::LogSummary& log) {
    if (has_followed()) return;
    if (log.end < changes_end_) {
      world_.report.violate(one_history, "node {} truncates to {}, although it knew of a committed change before {}",
                            broker_.id(), log.end, changes_end_);
    }
    if (log.end <= end_ && log.start <= end_) {
      end_ = log.end;
      return;
    }
    const LogEntry* last = log_.at(end_.value - 1);
    continues_same_history_ = last && std::ranges::any_of(world_.nodes, [&](const auto& node) {
                                return node->setup().controller && node->core() && node->core()->is_leader() &&
                                       has_batch(node->disk().log(), *last);
                              });
    if (continues_same_history_) return;
    had_nothing_to_compare_ = log.start >= end_ || std::ranges::any_of(world_.nodes, [&](const auto& node) {
                                return node->core() && node->core()->log().start >= end_ - 1;
                              });
    if (!had_nothing_to_compare_)
      world_.report.violate(one_history, "node {} appends another history at offset {}", broker_.id(), end_);
  }

  World& world_;
  Node& broker_;
  const LogMirror log_;  // as it was
  Offset changes_end_ = broker_.core()->log().start;
  Offset end_ = broker_.core()->log().end;
  bool had_nothing_to_compare_ = false;
  bool continues_same_history_ = false;
};

void run_for_a_while(World& world) {
  // Now and then the other log has time to grow beyond the broker's.
  const int64_t longest_ms = world.random.chance(0.1) ? 60'000 : 3 * world.plan.fetch_timeout_ms;
  world.run_for(std::chrono::milliseconds(world.random.between(0, longest_ms)));
}

// Afterwards none of their messages is in flight, and no start is pending.
void kill_controllers(World& world) {
  world.run_for(std::chrono::milliseconds(world.plan.start_spread_ms));
  for (const auto& node : world.nodes) {
    if (node->setup().controller && node->running()) node->kill();
  }
  world.run_for(std::chrono::milliseconds(100));
}

// Elections raise the epoch by one, or by two after a resignation. Only the broker can cause a larger step.
std::function<void(Node&)> check_of_empty_controllers(World& world, Epoch brokers_epoch) {
  return [&world, brokers_epoch, highest = std::make_shared<Epoch>()](Node& node) {
    if (!node.core()) return;
    const Epoch epoch = node.core()->epoch();
    if (*highest < brokers_epoch && epoch > *highest + 2) {
      world.report.violate(one_history, "node {} is empty, and goes from epoch {} to {} for a broker that has more",
                           node.id(), *highest, epoch);
    }
    *highest = std::max(*highest, epoch);
  };
}

// Returns whether the broker still has its own history.
bool restart_nodes_beside(World& world, Node& broker, bool restarts_controllers) {
  const HistoryWatch watch(world, broker);
  if (world.random.chance(0.6)) broker.kill();
  for (auto left = world.random.between(1, 4); left > 0 && world.report.clean(); --left) {
    run_for_a_while(world);
    const bool is_any = restarts_controllers && left > 1;
    Node& node = is_any ? *world.nodes[world.random.below(world.nodes.size())] : broker;
    if (node.running()) node.kill();
    world.start_node(node);
  }
  world.run_for(std::chrono::milliseconds(2 * world.plan.fetch_timeout_ms));
  if (restarts_controllers) kill_controllers(world);
  return !watch.has_followed();
}

void delete_metadata_of(Node& broker) {
  if (broker.running()) broker.kill();
  broker.replace_disk();
}

// Until then it may name the leader that its epoch had in the other history.
void wait_for_broker(World& world, Node& broker) {
  world.in_other_history[broker.id()] = [&world](Node& node) {
    if (!node.fatal().empty())
      world.report.violate(one_history, "node {} does not return: {}", node.id(), node.fatal());
  };
  const auto follows = [&] {
    const Node* leader = world.leader();
    return leader && broker.core() && broker.core()->epoch() == leader->core()->epoch() &&
           broker.core()->leader() == leader->core()->leader();
  };
  if (!world.run_until(follows, std::chrono::milliseconds(40 * world.plan.fetch_timeout_ms)) && world.report.clean())
    world.report.violate("progress", "node {} does not follow the leader when the volumes are back", broker.id());
  world.in_other_history.clear();
}

}  // namespace

bool changes_metadata(const LogEntry& entry) {
  const record::BatchView batch(*entry.bytes);
  if (entry.control) {
    const auto control = raft::decode_control_batch(batch);
    return !control || control->voters || control->kraft_version;
  }
  static const std::set<std::string_view> dispensable{"NoOpRecord",           "RegisterControllerRecord",
                                                      "RegisterBrokerRecord", "BrokerRegistrationChangeRecord",
                                                      "FenceBrokerRecord",    "UnfenceBrokerRecord"};
  record::RecordReader reader(batch);
  for (record::Record record; reader.next(record).value_or(false);) {
    const auto decoded = image::decode_metadata_record(record.value.value_or(BytesView()));
    if (!decoded || !dispensable.contains(image::record_name(*decoded))) return true;
  }
  return false;
}

std::optional<Offset> named_offset(const std::string& message) {
  constexpr std::string_view option = "--from-offset ";
  const size_t at = message.find(option);
  if (at == std::string::npos) return std::nullopt;
  return Offset{std::stoll(message.substr(at + option.size()))};
}

bool has_batch(const LogMirror& log, const LogEntry& entry) {
  const LogEntry* found = log.at(entry.base);
  return found && found->base == entry.base && found->epoch == entry.epoch && found->crc == entry.crc;
}

Volumes copy_controller_volumes(World& world) {
  Volumes copies;
  for (const auto& node : world.nodes) {
    if (node->setup().controller) copies.emplace(node->id(), node->copy_volume());
  }
  return copies;
}

void run_on_wrong_volumes(World& world, Volumes old_copies) {
  Node& broker = *world.nodes.back();
  kill_controllers(world);
  if (!world.report.clean()) return;
  const auto check =
      old_copies.empty() ? check_of_empty_controllers(world, broker.core()->log().last_epoch()) : [](Node&) {};
  Volumes own;
  for (const auto& node : world.nodes) {
    if (node.get() == &broker) continue;
    const int id = node->id();
    // The checker of replies knows one history too.
    for (int client = 1; client <= world.plan.clients; ++client) world.network.cut(-client, id);
    own.emplace(id, old_copies.empty() ? node->mount_empty_volume() : node->mount(std::move(old_copies.at(id))));
    world.in_other_history[id] = check;
    world.start_in_any_order(*node);
  }
  if (!restart_nodes_beside(world, broker, true)) delete_metadata_of(broker);
  if (!world.report.clean()) return;

  world.in_other_history.clear();
  world.network.heal();
  for (auto& [id, volume] : own) world.node(id).mount(std::move(volume));
  for (const auto& node : world.nodes) world.start_in_any_order(*node);
  wait_for_broker(world, broker);
}

void restart_with_lost_records(World& world, Node& broker) {
  restart_nodes_beside(world, broker, false);
  delete_metadata_of(broker);
  world.start_node(broker);
}

}  // namespace castellan::sim
