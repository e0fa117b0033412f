// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Whether the quorum's leader lacks metadata that the node has committed (doc/internals/protocols/quorum.md).
//
// A node gives up records that change nothing by itself. So only its last committed change is compared: a leader that
// has this batch also has all earlier ones.

#include <ranges>

#include "log/metadata_snapshot.h"
#include "log/segment.h"
#include "log/segment_scan.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/metadata_changes.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/raft/rebuild_advice.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/controller_probe.h"

namespace castellan::cli::doctor {
namespace {

struct BatchIdentity {
  int64_t offset = 0;
  int32_t epoch = 0;
  uint32_t crc = 0;

  friend bool operator==(const BatchIdentity&, const BatchIdentity&) = default;
};

BatchIdentity identity_of(const record::BatchView& batch) {
  return {batch.base_offset(), batch.leader_epoch(), batch.crc()};
}

raft::LogPosition read_committed_position(io::FileSystem& files, const std::string& folder) {
  raft::LogPosition committed;
  if (const auto snapshots = log::list_snapshots(files, folder); snapshots && !snapshots->empty())
    committed = {Offset{snapshots->back().end_offset}, Epoch{snapshots->back().epoch}};
  const auto recorded = quorum::AcknowledgedFile(files, folder, quorum::committed_name).read();
  return recorded && *recorded ? std::max(committed, (*recorded)->position) : committed;
}

// Returns the last committed batch that changes the metadata. If the log has none, returns its first batch, because the
// deleted records before it may be changes.
Result<std::optional<BatchIdentity>> find_last_change(io::FileSystem& files, const std::string& folder,
                                                      raft::LogPosition committed) {
  TRY(const auto entries, files.list(folder));
  std::map<int64_t, std::string> segments;
  for (const io::DirectoryEntry& entry : entries) {
    const auto base = entry.name.ends_with(".log") ? log::parse_segment_file_name(entry.name) : std::nullopt;
    if (base) segments[*base] = io::join(folder, entry.name);
  }
  std::optional<BatchIdentity> first;
  for (const auto& [base, path] : segments | std::views::reverse) {
    TRY(const auto file, files.open(path, io::OpenMode::read_only));
    TRY(const uint64_t size, file->size());
    log::SegmentScanner scanner(*file, 0, size, base, base, INT64_MAX, log::ScanDepth::checksums);
    std::optional<BatchIdentity> last_change;
    for (;;) {
      TRY(const auto batch, scanner.next());
      if (!batch || batch->next_offset() > committed.offset.value || batch->leader_epoch() > committed.epoch.value)
        break;
      if (batch->base_offset() == base) first = identity_of(*batch);
      quorum::MetadataChanges changes;
      TRY_VOID(changes.add(*batch));
      if (!changes.empty()) last_change = identity_of(*batch);
    }
    if (last_change) return last_change;
  }
  return first && first->offset > 0 ? first : std::nullopt;
}

// Fetches without a replica id, so the leader records nothing. Returns false also if the response does not show it.
Result<bool> leader_lacks(const Subject& subject, const ControllerProbe& leader, const BatchIdentity& own) {
  if (own.epoch > leader.epoch) return true;
  const auto deadline = client::Deadline::in(subject.timeout);
  TRY(const auto connection,
      client::Connection::open(leader.address, "castellan-doctor", deadline, *subject.to_controllers));
  wire::FetchRequest request;
  request.cluster_id = subject.cluster_id;
  request.max_bytes = 1 << 20;
  request.topics.emplace_back().topic_id = metadata_topic_id.value;
  request.topics.front().partitions.push_back({.current_leader_epoch = leader.epoch,
                                               .fetch_offset = own.offset,
                                               .last_fetched_epoch = own.epoch,
                                               .partition_max_bytes = request.max_bytes});
  wire::FetchResponse response;
  TRY(const Bytes body, connection->ask_for_records(request, response, 13, deadline));
  if (response.responses.empty()) return false;
  TRY_VOID(client::outcome(client::admin::first_code(response.responses.front().partitions)));
  const auto& fetched = response.responses.front().partitions.front();
  if (fetched.diverging_epoch.end_offset >= 0) return true;
  if (fetched.snapshot_id.end_offset >= 0)
    return fetched.snapshot_id.end_offset > own.offset && fetched.snapshot_id.epoch < own.epoch;
  const BytesView records = fetched.records.view;
  if (records.empty()) return true;
  record::BatchScanner scanner(records);
  TRY(const auto batch, scanner.next());
  return batch && identity_of(*batch) != own;
}

}  // namespace

void check_diverged_metadata(const Subject& subject, const ControllerProbe& leader, Report& report) {
  if (subject.cluster_id.empty() || !subject.stored.has_records || leader.epoch < 0) return;
  const auto report_divergence = [&](std::string_view problem) {
    report.error("diverged-metadata", problem,
                 fmt::format("{}. To give up this node's changes instead, run {} as its log says after a start",
                             raft::rebuild_advice, drop_metadata_command(subject)));
  };
  io::FileSystem& files = subject.environment.files;
  const std::string folder = io::join(subject.config.metadata_log_dir, quorum::metadata_folder_name);
  const raft::LogPosition committed = read_committed_position(files, folder);
  const auto is_this_node = [&](const auto& voter) { return voter.replica_id == subject.config.node_id.value; };
  // A voter makes the leader pass its epoch.
  if (committed.epoch.value > leader.epoch && std::ranges::none_of(leader.quorum->current_voters, is_this_node)) {
    return report_divergence(fmt::format("This node has committed metadata of epoch {}, but leader {} is in epoch {}",
                                         committed.epoch, leader.quorum->leader_id, leader.epoch));
  }
  // Other checks report a file that cannot be read, and a leader that does not respond.
  const auto change = find_last_change(files, folder, committed).value_or(std::nullopt);
  if (!change || !leader_lacks(subject, leader, *change).value_or(false)) return;
  report_divergence(fmt::format("Leader {} lacks the metadata that this node has committed at offset {} in epoch {}",
                                leader.quorum->leader_id, change->offset, change->epoch));
}

}  // namespace castellan::cli::doctor
