// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/history/change_finder.h"

#include <fmt/ranges.h>

#include "common/base/parse_number.h"
#include "common/config/log_word.h"
#include "metadata/history/record_changes.h"

namespace castellan::history {

namespace {

constexpr std::string_view has_left_isr = "has left the ISR";

NodeId node_of(const std::optional<std::string>& text) {
  return NodeId{parse_number<int32_t>(text.value_or("")).value_or(-1)};
}

}  // namespace

void ChangeFinder::begin_batch(WallTime time) {
  time_ = time;
  if (!first_time_) first_time_ = time;
}

void ChangeFinder::complete_from(size_t first, Offset offset, const std::optional<wire::Author>& author) {
  for (Change& change : std::span(pending_).subspan(first)) {
    change.offset = offset;
    change.time = time_;
    change.author = author;
  }
}

void ChangeFinder::on_record(const image::Image& before, const image::MetadataRecord& record, Offset offset) {
  auto author =
      std::visit([](const auto& one) { return wire::decode_author(one.unknown_tagged_fields); }, record.message);
  if (author || (author_ && author_->records == 0)) {
    author_ = std::move(author);
    first_of_request_ = pending_.size();
  }
  if (author_ && author_->records > 0) --author_->records;
  if (std::holds_alternative<wire::BeginTransactionRecord>(record.message)) first_of_transaction_ = pending_.size();
  if (std::holds_alternative<wire::AbortTransactionRecord>(record.message)) {
    pending_.resize(first_of_transaction_);
    first_of_request_ = std::min(first_of_request_, pending_.size());
  }
  if (const auto* registration = std::get_if<wire::RegisterBrokerRecord>(&record.message))
    restarted_.insert(NodeId{registration->broker_id});
  const size_t first = pending_.size();
  add_record_changes(before, record, filter_, first_of_request_, pending_);
  complete_from(first, offset, author_);
}

void ChangeFinder::add_voter_changes(const raft::VoterSet& before, const raft::VoterSet& after) {
  const auto describe = [](const raft::Voter* voter) -> std::optional<std::string> {
    if (voter == nullptr) return std::nullopt;
    std::vector<std::string> addresses;
    for (const auto& [listener, at] : voter->endpoints)
      addresses.push_back(config::log_word(fmt::format("{}:{}", at.host, at.port)));
    return fmt::format("directory {} at {}", voter->key.directory.value.text(), fmt::join(addresses, ", "));
  };
  std::set<NodeId> ids;
  for (const raft::VoterSet* voters : {&before, &after}) {
    for (const auto& [id, voter] : *voters) ids.insert(id);
  }
  for (const NodeId id : ids) {
    auto old = describe(before.find(id)), now = describe(after.find(id));
    if (old != now)
      pending_.push_back({Kind::voter, ResourceType::controller, fmt::to_string(id.value), -1, "voter", old, now});
  }
}

void ChangeFinder::on_control_records(const QuorumState& before, const raft::ControlRecords& records, Offset base) {
  // The later records of a request are dropped when the quorum writes records of its own.
  author_.reset();
  flush();
  const size_t first = pending_.size();
  if (records.leader_change) {
    pending_.push_back({Kind::leader, ResourceType::cluster, "", -1, "quorum leader",
                        before.leader.transform([](NodeId id) { return fmt::to_string(id.value); }),
                        fmt::to_string(records.leader_change->leader.value)});
  }
  if (records.kraft_version && *records.kraft_version != before.kraft_version) {
    pending_.push_back({Kind::feature, ResourceType::cluster, "", -1, "kraft.version",
                        fmt::to_string(before.kraft_version), fmt::to_string(*records.kraft_version)});
  }
  if (records.voters) add_voter_changes(before.voters, *records.voters);
  complete_from(first, base, records.author);
  // No abort concerns them, so they do not wait for the end of a transaction.
  for (Change& change : std::span(pending_).subspan(first)) {
    if (filter_.matches(change)) visit_(std::move(change));
  }
  pending_.resize(first);
}

// Returns why the former leader could not stay, or an empty text if nothing in the metadata says so.
std::string ChangeFinder::reason_for_departure(const Change& change, const image::Image& after) const {
  const NodeId old = node_of(change.before);
  const image::BrokerRegistration* broker = after.cluster.broker(old);
  if (broker == nullptr) return fmt::format("broker {} was unregistered", old);
  if (restarted_.contains(old)) return fmt::format("broker {} has started again", old);
  if (broker->in_controlled_shutdown) return fmt::format("broker {} was shutting down", old);
  if (broker->fenced) return fmt::format("broker {} was fenced: it had stopped, or lost the controller", old);
  const image::Partition* partition = after.topics.partition(change.resource, change.partition);
  if (partition == nullptr) return {};
  if (!image::contains(partition->replicas(), old)) return fmt::format("a reassignment has removed broker {}", old);
  if (broker->has_online_directory(partition->directory_of(old))) return {};
  return fmt::format("the replica of broker {} went offline", old);
}

// The log has no reasons, but the record that has caused an election is in the same batch or transaction, or in the
// last slice of the same change.
std::string ChangeFinder::reason_for_leader(const Change& change, const image::Image& after) const {
  const image::Partition* partition = after.topics.partition(change.resource, change.partition);
  if (partition == nullptr) return {};
  const NodeId old = node_of(change.before), now = node_of(change.after);
  if (now != no_node && partition->recovery() == image::LeaderRecoveryState::RECOVERING)
    return "no replica was known to be complete, and an unclean election chose it";
  if (old == no_node) return change.author ? "an election was requested" : fmt::format("broker {} can lead", now);
  if (std::string reason = reason_for_departure(change, after); !reason.empty()) return reason;
  if (!image::contains(partition->isr(), old)) return fmt::format("broker {} {}", old, has_left_isr);
  if (change.author) return "an election was requested";
  return partition->replicas().front() == now ? fmt::format("broker {} is the preferred replica", now) : "";
}

void ChangeFinder::end_batch(const image::Replay& after) {
  constexpr int64_t longest_sliced_change_ms = 10'000;
  if (after.in_transaction()) return;
  for (Change& change : pending_) {
    if (!filter_.matches(change)) continue;
    if (change.kind == Kind::leader) change.reason = reason_for_leader(change, after.tip());
    waiting_.push_back(std::move(change));
  }
  for (; !waiting_.empty(); waiting_.pop_front()) {
    Change& change = waiting_.front();
    const int64_t age_ms = time_.milliseconds - change.time.milliseconds;
    if (change.reason.ends_with(has_left_isr) && age_ms >= 0 && age_ms <= longest_sliced_change_ms) {
      std::string reason = reason_for_departure(change, after.tip());
      if (reason.empty()) break;
      change.reason = std::move(reason);
    }
    visit_(std::move(change));
  }
  pending_.clear();
  restarted_.clear();
  first_of_request_ = first_of_transaction_ = 0;
}

void ChangeFinder::flush() {
  for (Change& change : std::exchange(waiting_, {})) visit_(std::move(change));
}

}  // namespace castellan::history
