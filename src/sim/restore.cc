// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/restore.h"

#include <algorithm>

#include "metadata/quorum/drop_metadata.h"
#include "sim/other_history.h"

namespace castellan::sim {
namespace {

constexpr std::string_view restore_checker = "restore";

class BackupAndRestore {
 public:
  explicit BackupAndRestore(World& world) : world_(world) {}
  ~BackupAndRestore() { world_.in_other_history.clear(); }

  void back_up(bool is_file_by_file) {
    std::vector<Node*> left;
    left.reserve(world_.nodes.size());
    for (const auto& node : world_.nodes) left.push_back(node.get());
    while (!left.empty() && world_.report.clean()) {
      const auto next = left.begin() + static_cast<ptrdiff_t>(world_.random.below(left.size()));
      copy(**next, is_file_by_file);
      left.erase(next);
      if (world_.random.chance(0.15)) restart_leader();
      run_for_up_to(3000);
    }
  }

  void restore() {
    for (const auto& node : world_.nodes) node->kill();
    world_.run_for(std::chrono::milliseconds(100));
    for (const auto& node : world_.nodes) {
      for (int client = 1; client <= world_.plan.clients; ++client) world_.network.cut(-client, node->id());
      node->mount(std::move(volumes_.at(node->id())));
      world_.in_other_history[node->id()] = [this](Node& seen) { look_at(seen); };
    }
    // The first ones may have elected a leader long before the last one starts.
    const bool is_at_once = world_.random.chance(0.3);
    for (const auto& node : world_.nodes) {
      const std::chrono::milliseconds delay(is_at_once ? 0 : world_.random.between(0, 15'000));
      world_.schedule.after(delay, [&world = world_, &node] { world.start_node(*node); });
    }
    const std::chrono::milliseconds timeout(15'000 + 20 * world_.plan.fetch_timeout_ms);
    if (!world_.run_until([&] { return all_have_joined(); }, timeout)) help_waiting_observers();
    if (world_.report.clean() && !world_.run_until([&] { return all_have_joined(); }, timeout) && world_.report.clean())
      world_.report.violate("progress", "not every node has the leader's metadata after the restore");
    if (world_.report.clean()) check_no_silent_loss();
  }

 private:
  void run_for_up_to(int64_t longest_ms) {
    world_.run_for(std::chrono::milliseconds(world_.random.between(0, longest_ms)));
  }

  void restart_leader() {
    Node* leader = world_.leader();
    if (!leader) return;
    has_election_between_copies_ = true;
    leader->kill();
    world_.start_node(*leader);
    world_.run_until([&] { return leader->core() != nullptr; }, std::chrono::seconds(1));
  }

  void copy(Node& node, bool is_file_by_file) {
    copy_atomically(node);
    if (!is_file_by_file || !node.setup().controller) return;
    const int64_t copied_end = node.disk().log().end();
    run_for_up_to(2000);
    // Such a copy lacks acknowledged records, and needs a command. So the operator takes it again.
    const auto is_more_than_no_op = [&](const LogEntry& entry) {
      return entry.end > copied_end && (entry.control || !is_one_no_op(entry));
    };
    const raft::LogSummary& log = node.core()->log();
    const bool has_changed = std::ranges::any_of(node.disk().log().entries(), is_more_than_no_op);
    if (has_changed || log.start.value >= copied_end || node.disk().log().end() != log.end.value)
      return copy_atomically(node);
    const std::string path = io::join(Node::directory, quorum::acknowledged_name);
    CHECK(volumes_.at(node.id()).disk->memory().replace_file(path, node.disk().read_file(path).value()).has_value());
  }

  static bool is_one_no_op(const LogEntry& entry) {
    const Bytes no_op = image::encode_metadata_record({.message = wire::NoOpRecord{}});
    // The value is followed by the record's count of headers.
    return entry.end == entry.base + 1 &&
           std::ranges::equal(BytesView(*entry.bytes).last(no_op.size() + 1).first(no_op.size()), no_op);
  }

  void copy_atomically(Node& node) {
    volumes_.insert_or_assign(node.id(), node.copy_volume());
    copied_ends_[node.id()] = node.disk().log().end();
    auto& changes = committed_changes_[node.id()];
    changes.clear();
    for (const LogEntry& entry : node.disk().log().entries()) {
      if (entry.end <= node.core()->committed_position().offset.value && changes_metadata(entry))
        changes.push_back(entry);
    }
  }

  // A mirror is not truncated outside the world's checkers.
  static const LogMirror& log_of(Node& node) {
    node.disk().log().reload(node.disk().memory(), Node::folder);
    return node.disk().log();
  }

  void look_at(Node& node) {
    if (has_election_between_copies_ && node.core()) {
      const auto is_log_start = [&](const auto& copy) { return copy.second == node.core()->log().start.value; };
      may_hide_other_history_ |= std::ranges::any_of(copied_ends_, is_log_start);
    }
    if (node.fatal().empty()) return;
    const std::string reason = node.fatal();
    const bool has_served = node.seen().committed.value >= 0;
    const bool is_justified = reason.contains("drop-metadata") && may_refuse(node, reason);
    node.kill();
    if (is_justified) drop_metadata_of(node, named_offset(reason));
    else if (!has_served || !reason.contains("Start the node again"))
      return world_.report.violate(restore_checker, "node {} stops without need: {}", node.id(), reason);
    world_.start_node(node);
  }

  // The leader whose response the node has seen may have been deposed since.
  Node* leader_seen_by(Node& node) {
    const auto is_seen = [&](const auto& other) { return other->core() && other->key().id == node.core()->leader(); };
    const auto seen = std::ranges::find_if(world_.nodes, is_seen);
    return seen == world_.nodes.end() ? world_.leader() : seen->get();
  }

  bool may_refuse(Node& node, const std::string& reason) {
    Node* leader = leader_seen_by(node);
    if (!leader) return false;
    if (reason.contains("a snapshot has replaced the records"))
      return node.core()->log().start.value > 0 || leader->core()->log().start.value > 0;
    const LogMirror& theirs = log_of(*leader);
    return std::ranges::any_of(log_of(node).entries(), [&](const LogEntry& entry) {
      return entry.end > theirs.start() && !has_batch(theirs, entry) && changes_metadata(entry);
    });
  }

  // No leader moves to a later epoch for an observer with later records, as with Apache Kafka.
  void help_waiting_observers() {
    const Node* leader = world_.leader();
    for (const auto& node : world_.nodes) {
      if (!leader || !node->core() || !world_.report.clean()) return;
      const raft::Core& theirs = *leader->core();
      const raft::LogPosition end = node->core()->log().last();
      const bool is_ahead = node->core()->epoch() > theirs.epoch() && end > theirs.log().last();
      if (!is_ahead || theirs.voters().contains(node->key())) continue;
      node->kill();
      drop_metadata_of(*node, std::nullopt);
      world_.start_node(*node);
    }
  }

  void drop_metadata_of(Node& node, std::optional<Offset> from) {
    const Offset first = from.value_or(Offset{0});
    if (world_.trace) world_.trace("the operator drops the metadata of node {} from offset {}", node.id(), first);
    std::erase_if(committed_changes_[node.id()], [&](const LogEntry& entry) { return entry.base >= first.value; });
    const auto dropped = [&]() -> Result<void> {
      auto& files = node.disk().memory();
      TRY_VOID(node.write_identity());
      TRY(const auto survey, quorum::survey_directory(files, Node::directory));
      TRY_VOID(quorum::check_may_drop(survey, {}, true));
      const bool is_controller = node.setup().controller;
      if (from) TRY_VOID(quorum::check_tail_start(files, survey, *from));
      TRY_VOID(from ? quorum::drop_metadata_tail(files, survey, is_controller, *from, node.clock().wall())
                    : quorum::drop_metadata(files, survey, is_controller));
      return {};
    }();
    if (!dropped) world_.report.violate(restore_checker, "drop-metadata fails: {}", dropped.error().message);
  }

  bool all_have_joined() {
    Node* leader = world_.active();
    if (!leader) return false;
    const quorum::QuorumView theirs = leader->metadata().view();
    const auto has_joined = [&](const auto& node) {
      if (!node->core() || node->core()->epoch() != theirs.epoch || !node->core()->has_what_it_acknowledged())
        return false;
      const quorum::QuorumView own = node->metadata().view();
      return own.high_watermark == theirs.high_watermark && own.applied + 1 == theirs.high_watermark;
    };
    if (theirs.high_watermark.value < 0 || !std::ranges::all_of(world_.nodes, has_joined)) return false;
    for (const auto& node : world_.nodes) {
      if (!may_hide_other_history_ && !(*node->metadata().image() == *leader->metadata().image()))
        world_.report.violate(restore_checker, "node {} has other metadata than the leader", node->id());
    }
    return true;
  }

  // Retention can remove the evidence: a snapshot then replaces the changes.
  void check_no_silent_loss() {
    const int64_t start = world_.leader()->core()->log().start.value;
    const LogMirror& log = log_of(*world_.leader());
    for (const auto& [id, changes] : committed_changes_) {
      for (const LogEntry& entry : changes) {
        if (entry.base >= start && !has_batch(log, entry))
          world_.report.violate(restore_checker, "node {} has given up its change at offset {}", id, entry.base);
      }
    }
  }

  World& world_;
  Volumes volumes_;
  std::map<int, int64_t> copied_ends_;
  bool has_election_between_copies_ = false;
  // An epoch can be led twice, and a log starts exactly where a copy ends. So no batch is left to compare.
  bool may_hide_other_history_ = false;
  std::map<int, std::vector<LogEntry>> committed_changes_;  // of each copy, until the operator drops them
};

}  // namespace

void back_up_and_restore(World& world, Clients& clients, bool is_file_by_file) {
  // A time of zero ends the clients' requests.
  if (is_file_by_file || world.random.chance(0.5)) clients.begin(0, Duration::zero());
  else clients.begin(5 * world.plan.clients, std::chrono::seconds(10));
  BackupAndRestore operation(world);
  operation.back_up(is_file_by_file);
  if (world.report.clean()) operation.restore();
}

}  // namespace castellan::sim
