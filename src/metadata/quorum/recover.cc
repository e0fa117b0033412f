// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recover.h"

#include <algorithm>

#include "common/base/address_text.h"
#include "log/leader_epochs.h"
#include "log/log.h"
#include "log/quorum_state_file.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/copy_file.h"
#include "metadata/quorum/lost_brokers.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/raft/control_records.h"
#include "protocol/wire/messages/quorum_state_data.h"

namespace castellan::quorum {
namespace {

// Other survivors may have stood for election after this one had stopped. Epochs are cheap: they have 31 bits.
constexpr int32_t epochs_skipped = 1000;

std::string voter_text(const raft::Voter& voter) {
  std::string text = voter.key.has_directory() ? fmt::format("{}", voter.key) : fmt::format("{}", voter.key.id);
  for (const auto& [name, endpoint] : voter.endpoints) {
    text += fmt::format(" {}://{}", name, address_text(endpoint.host, endpoint.port));
  }
  return text;
}

std::string voters_text(const raft::VoterSet& voters) {
  std::vector<std::string> texts;
  for (const auto& [id, voter] : voters) texts.push_back(voter_text(voter));
  return texts.empty() ? "none known" : fmt::format("{}", fmt::join(texts, ", "));
}

// Inside the log's folder: in a data directory every other name would be taken for a partition.
Result<std::string> keep_copies(io::FileSystem& files, const RecoveryPlan& plan) {
  const Survey& survey = plan.survey;
  std::string copies = io::join(survey.folder, fmt::format("before-recovery-{}", plan.epoch));
  // An interrupted attempt may have the only copy of what it has truncated.
  for (int attempt = 2; files.exists(copies); ++attempt) copies = io::join(survey.folder, fmt::format("before-recovery-{}-{}", plan.epoch, attempt));
  TRY_VOID(files.make_directories(copies));
  std::vector<std::string> paths{io::join(survey.folder, log::quorum_state_name), io::join(survey.folder, log::leader_epochs_name),
                                 AcknowledgedFile(files, survey.directory).path()};
  paths.insert(paths.end(), survey.last_segments.begin(), survey.last_segments.end());
  for (const std::string& path : paths) {
    if (files.exists(path)) TRY_VOID(copy_file(files, path, io::join(copies, io::base_name(path))));
  }
  TRY_VOID(files.sync_directory(copies));
  TRY_VOID(files.sync_directory(survey.folder));
  return copies;
}

}  // namespace

std::string RecoveryPlan::text() const {
  std::string text;
  const auto line = [&](std::string_view label, const std::string& value) { text += fmt::format("{:<24}{}\n", fmt::format("{}:", label), value); };
  line("Directory", survey.directory);
  line("Cluster", *survey.meta.cluster_id);
  line("Log", fmt::format("ends at offset {} in epoch {}", survey.end.offset, survey.end.epoch));
  line("Voters now", fmt::format("{} (kraft.version {})", voters_text(voters_before), survey.kraft_version));
  line("Voters then", fmt::format("{} (kraft.version 1)", voter_text(self)));
  line("Highest epoch seen", fmt::format("{}", survey.highest_epoch));
  line("New epoch", fmt::format("{}", epoch));
  for (const std::string& remark : survey.remarks) line("Note", remark);
  for (const std::string& damage : survey.damage) line("Damaged", damage);
  if (!survey.damage.empty()) {
    line("Warning", fmt::format("the log is truncated from offset {} to offset {}: all metadata changes in between are lost",
                                std::max(survey.written_end, survey.end.offset), survey.end.offset));
  }
  if (survey.lost_acknowledged()) {
    line("Warning", fmt::format("this replica once acknowledged up to offset {} in epoch {}, which its log no longer has: what lies in between is lost",
                                survey.acknowledged->offset, survey.acknowledged->epoch));
  }
  if (voters_before.size() > 1) {
    line("Note", "if the other voters are brokers too, these are fenced, and leave every ISR and ELR");
    line("Warning", "records that only the other voters have are lost; `castellan quorum compare DIR...` says which survivor has the longest log");
  }
  return text;
}

Result<RecoveryPlan> plan_recovery(const Survey& survey, const RecoveryOptions& options) {
  const std::string meta = io::join(survey.directory, log::meta_properties_name);
  if (!survey.meta.cluster_id) return fail(ErrorCode::INVALID_CONFIG, "{} has no cluster.id", meta);
  if (survey.meta.node_id != options.node.value) {
    return fail(ErrorCode::INVALID_CONFIG, "{} belongs to node {}, but node.id is {}", meta, survey.meta.node_id.value_or(-1), options.node);
  }
  if (!survey.meta.directory_id) {
    return fail(ErrorCode::INVALID_CONFIG, "{} has no directory.id, by which a quorum with kraft.version 1 knows its voters; add the line directory.id=ID, with an id that "
                "`castellan storage random-uuid` makes", meta);
  }
  if (survey.lacks_beginning() || (!survey.damage.empty() && !options.truncates_at_damage)) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}. What lies behind cannot be trusted. Recover another survivor, or bring the file back from a backup{}",
                fmt::join(survey.damage, "; "),
                survey.lacks_beginning() ? "" : fmt::format(". To give up the metadata from offset {} on, add --truncate-at-damage", survey.end.offset));
  }
  if (options.listeners.empty()) return fail(ErrorCode::INVALID_CONFIG, "the configuration names no controller listener");
  for (const auto& [name, endpoint] : options.listeners) {
    if (endpoint.host.empty() || endpoint.host == "0.0.0.0" || endpoint.host == "::" || endpoint.port == 0) {
      return fail(ErrorCode::INVALID_CONFIG, "{}://{}:{} is no address at which others can reach this controller; give it in advertised.listeners", name, endpoint.host,
                  endpoint.port);
    }
  }
  if (survey.highest_epoch.value > INT32_MAX - epochs_skipped - 1) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: epoch {} leaves no room for a higher one", survey.directory, survey.highest_epoch);
  }
  const raft::Voter self{.key = {options.node, DirectoryId{*survey.meta.directory_id}}, .endpoints = options.listeners, .kraft_version = raft::kraft_versions};
  return RecoveryPlan{.survey = survey,
                      .self = self,
                      .voters_before = survey.voters.empty() ? options.static_voters : survey.voters,
                      .epoch = survey.highest_epoch + epochs_skipped,
                      .server = options.server};
}

Result<std::string> recover(io::FileSystem& files, const RecoveryPlan& plan, WallTime now) {
  const Survey& survey = plan.survey;
  TRY(const std::string copies, keep_copies(files, plan));

  // As the node opens it: what a crash has left undone is done first.
  AcknowledgedFile acknowledged(files, survey.directory);
  if (!survey.acknowledged) TRY_VOID(files.remove(acknowledged.path()));  // it may be unreadable
  TRY(auto directory, open_metadata_directory(files, {.directory = survey.directory,
                                                      .cluster_id = *survey.meta.cluster_id,
                                                      .self = plan.self.key,
                                                      .is_controller = true,
                                                      .static_voters = plan.voters_before,
                                                      .log = {.retention_bytes = -1, .retention_ms = -1, .max_message_bytes = 8 << 20},
                                                      .now = now,
                                                      .accepts_loss = true}));
  const Offset base = directory.recovered.log.end;
  if (base != survey.end.offset) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: the log ends at offset {}, not at {} as was found before", survey.folder, base, survey.end.offset);
  }
  const auto acknowledge = [&](raft::LogPosition position) -> Result<void> {
    TRY_VOID(acknowledged.write({*survey.meta.cluster_id, plan.self.key.directory, position}));
    return acknowledged.sync();
  };
  TRY_VOID(acknowledge(survey.end));  // what was promised to the quorum before is not owed to this one

  raft::ControlRecords records{.leader_change = raft::LeaderChange{plan.self.key.id, {plan.self.key.id}, {plan.self.key.id}}};
  records.kraft_version = 1;
  records.voters = raft::VoterSet({plan.self});
  Bytes batch = raft::encode_control_batch(base, plan.epoch, now, records);
  if (plan.server) {
    TRY(const auto control, record::BatchScanner(batch).next());
    TRY(const Bytes fencing, batches_that_fence_lost_brokers(files, directory, plan, Offset{control->next_offset()}, now));
    batch.insert(batch.end(), fencing.begin(), fencing.end());
  }
  TRY_VOID(directory.log->append_as_follower(batch, now));
  TRY_VOID(directory.log->flush());
  TRY_VOID(acknowledge({Offset{directory.log->log_end_offset()}, plan.epoch}));
  TRY_VOID(directory.log->close());

  // As the leader of that epoch: nobody else may lead in it, and it does not write in it again (KIP-595).
  wire::QuorumStateData state;
  state.leader_id = plan.self.key.id.value;
  state.leader_epoch = plan.epoch.value;
  state.voted_id = -1;
  TRY_VOID(log::write_quorum_state(files, survey.folder, state, 1));
  return copies;
}

}  // namespace castellan::quorum
