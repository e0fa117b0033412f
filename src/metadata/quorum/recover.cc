// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/recover.h"

#include <algorithm>

#include "common/base/address_text.h"
#include "log/leader_epochs.h"
#include "log/log.h"
#include "log/quorum_state_file.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/change_list.h"
#include "metadata/quorum/copy_file.h"
#include "metadata/quorum/metadata_directory.h"
#include "metadata/quorum/rebuild.h"
#include "metadata/quorum/recovery_epoch.h"
#include "metadata/quorum/recovery_records.h"
#include "metadata/raft/control_records.h"
#include "protocol/wire/messages/quorum_state_data.h"

namespace castellan::quorum {
namespace {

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
  if (!plan.rebuild) paths.insert(paths.end(), survey.last_segments.begin(), survey.last_segments.end());
  for (const std::string& path : paths) {
    if (files.exists(path)) TRY_VOID(copy_file(files, path, io::join(copies, io::base_name(path))));
  }
  TRY_VOID(files.sync_directory(copies));
  TRY_VOID(files.sync_directory(survey.folder));
  TRY_VOID(files.sync_directory(survey.directory));
  return copies;
}

// A controller that has lost its log's folder can take another node's.
Result<Survey> survey_target(io::FileSystem& files, const std::string& directory, bool has_source) {
  const std::string folder = io::join(directory, metadata_folder_name);
  TRY(const auto meta, log::read_meta_properties(files, directory));
  if (has_source && meta && !files.exists(folder)) return Survey{.directory = directory, .folder = folder, .meta = *meta};
  return survey_directory(files, directory);
}

// `kept` is the log that the quorum continues with.
Result<RecoveryPlan> plan_with_log(const Survey& survey, const Survey& kept, const RecoveryOptions& options) {
  const std::string meta = io::join(survey.directory, log::meta_properties_name);
  if (!survey.meta.cluster_id) return fail(ErrorCode::INVALID_CONFIG, "{} has no cluster.id", meta);
  if (survey.meta.node_id != options.node.value) {
    return fail(ErrorCode::INVALID_CONFIG, "{} belongs to node {}, but node.id is {}", meta, survey.meta.node_id.value_or(-1), options.node);
  }
  if (!survey.meta.directory_id) {
    return fail(ErrorCode::INVALID_CONFIG, "{} has no directory.id, by which a quorum with kraft.version 1 knows its voters; add the line directory.id=ID, with an id that "
                "`castellan storage random-uuid` makes", meta);
  }
  if (kept.lacks_beginning() || (!kept.damage.empty() && !options.truncates_at_damage)) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}. What lies behind cannot be trusted. Rebuild from the log of another node with --from DIR, or bring the file back from a backup{}",
                fmt::join(kept.damage, "; "),
                kept.lacks_beginning() ? "" : fmt::format(". To give up the metadata from offset {} on, add --truncate-at-damage", kept.end.offset));
  }
  if (options.listeners.empty()) return fail(ErrorCode::INVALID_CONFIG, "the configuration names no controller listener");
  for (const auto& [name, endpoint] : options.listeners) {
    if (endpoint.host.empty() || endpoint.host == "0.0.0.0" || endpoint.host == "::" || endpoint.port == 0) {
      return fail(ErrorCode::INVALID_CONFIG, "{}://{}:{} is no address at which others can reach this controller; give it in advertised.listeners", name, endpoint.host,
                  endpoint.port);
    }
  }
  const Epoch highest_epoch = std::max(survey.highest_epoch, kept.highest_epoch);
  if (highest_epoch.value > INT32_MAX - epochs_skipped_by_recovery - 1) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: epoch {} leaves no room for a higher one", survey.directory, highest_epoch);
  }
  const raft::Voter self{.key = {options.node, DirectoryId{*survey.meta.directory_id}}, .endpoints = options.listeners, .kraft_version = raft::kraft_versions};
  const raft::VoterSet& voters = kept.voters.empty() ? options.static_voters : kept.voters;
  return RecoveryPlan{.survey = survey,
                      .self = self,
                      .voters_before = voters,
                      .epoch = highest_epoch + epochs_skipped_by_recovery,
                      .server = options.server,
                      // Of four or more voters, a second one can survive the loss of the majority, and have more records.
                      .are_other_voters_lost = !options.source && voters.size() <= 3,
                      .keeps_isr = options.keeps_isr};
}

}  // namespace

std::string RecoveryPlan::text() const {
  std::string text;
  const auto line = [&](std::string_view label, const std::string& value) { text += fmt::format("{:<24}{}\n", fmt::format("{}:", label), value); };
  line("Directory", survey.directory);
  line("Cluster", *survey.meta.cluster_id);
  const Survey& kept = log();
  if (rebuild) line("Replaced log", fmt::format("ends at offset {} in epoch {}", survey.end.offset, survey.end.epoch));
  if (rebuild) line("Source", kept.folder);
  line("Log", fmt::format("ends at offset {} in epoch {}", kept.end.offset, kept.end.epoch));
  line("Voters now", fmt::format("{} (kraft.version {})", voters_text(voters_before), kept.kraft_version));
  line("Voters then", fmt::format("{} (kraft.version 1)", voter_text(self)));
  line("Highest epoch seen", fmt::format("{}", std::max(survey.highest_epoch, kept.highest_epoch)));
  line("New epoch", fmt::format("{}", epoch));
  for (const std::string& remark : kept.remarks) line("Note", remark);
  for (const std::string& damage : kept.damage) line("Damaged", damage);
  if (!kept.damage.empty()) {
    line("Warning", fmt::format("the log is truncated from offset {} to offset {}: all metadata changes in between are lost",
                                std::max(kept.written_end, kept.end.offset), kept.end.offset));
  }
  if (kept.lost_acknowledged()) {
    line("Warning", fmt::format("this replica once acknowledged up to offset {} in epoch {}, which its log no longer has: what lies in between is lost",
                                kept.acknowledged->offset, kept.acknowledged->epoch));
  }
  line("Note", "producer ids continue far above all earlier ones");
  if (keeps_isr) line("Warning", "each ISR stays as this log has it. If it is outdated, an election loses records");
  else line("Note", "each replicated partition waits for all its replicas, and the most complete one is elected. Brokers of Apache Kafka need --keep-isr");
  if (are_other_voters_lost && voters_before.size() > 1) {
    line("Note", "if the other voters are brokers too, these are fenced, and leave every ISR and ELR. A partition with no replica beyond the voters does not wait for them");
  }
  if (!rebuild) line("Warning", "changes that only other nodes have are lost. If `castellan quorum compare DIR...` finds a longer log on any node, add --from DIR");
  if (!after_damage.empty()) text += "These changes can be read after the damage, and are given up:\n" + after_damage;
  return rebuild ? text + rebuild->losses : text;
}

Result<RecoveryPlan> plan_recovery(io::FileSystem& files, const std::string& directory, const RecoveryOptions& options) {
  TRY(const Survey survey, survey_target(files, directory, options.source.has_value()));
  const bool replaces_log = options.source && options.source->folder != survey.folder;
  TRY(RecoveryPlan plan, plan_with_log(survey, replaces_log ? *options.source : survey, options));
  if (replaces_log) {
    TRY(plan.rebuild, plan_rebuild(files, survey, *options.source, options));
  }
  if (plan.log().damage.empty()) return plan;
  TRY(const StoredLog stored, read_stored_log(files, plan.log()));
  plan.after_damage = change_lines(list_changes(stored.after_damage, stored.image, stored.image));
  return plan;
}

Result<RecoveryPlan> plan_recovery(const Survey& survey, const RecoveryOptions& options) { return plan_with_log(survey, survey, options); }

Result<std::string> recover(io::FileSystem& files, const RecoveryPlan& plan, WallTime now) {
  const Survey& survey = plan.survey;
  TRY(const std::string copies, keep_copies(files, plan));

  AcknowledgedFile acknowledged(files, survey.directory);
  if (!survey.acknowledged) TRY_VOID(files.remove(acknowledged.path()));  // it may be unreadable
  if (plan.rebuild) TRY_VOID(replace_log(files, plan, copies, now));
  // As the node opens it: what a crash has left undone is done first.
  TRY(auto directory, open_metadata_directory(files, {.directory = survey.directory,
                                                      .cluster_id = *survey.meta.cluster_id,
                                                      .self = plan.self.key,
                                                      .is_controller = true,
                                                      .static_voters = plan.voters_before,
                                                      .log = {.retention_bytes = -1, .retention_ms = -1, .max_message_bytes = 8 << 20},
                                                      .now = now,
                                                      .accepts_loss = true}));
  const Offset base = directory.recovered.log.end;
  if (base != plan.log().end.offset) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}: the log ends at offset {}, not at {} as was found before", survey.folder, base, plan.log().end.offset);
  }
  const auto acknowledge = [&](raft::LogPosition position) -> Result<void> {
    TRY_VOID(acknowledged.write({*survey.meta.cluster_id, plan.self.key.directory, position}));
    return acknowledged.sync();
  };
  if (!plan.rebuild) TRY_VOID(acknowledge(survey.end));  // what was promised to the quorum before is not owed to this one

  raft::ControlRecords records{.leader_change = raft::LeaderChange{plan.self.key.id, {plan.self.key.id}, {plan.self.key.id}}};
  records.kraft_version = 1;
  records.voters = raft::VoterSet({plan.self});
  Bytes batch = raft::encode_control_batch(base, plan.epoch, now, records);
  TRY(const auto control, record::BatchScanner(batch).next());
  TRY(const Bytes changes, make_recovery_batches(files, directory, plan, Offset{control->next_offset()}, now));
  batch.insert(batch.end(), changes.begin(), changes.end());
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
