// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/coverage.h"

#include "log/journal/format.h"

#include <fmt/format.h>

#include <algorithm>

namespace castellan::sim::cluster {

namespace {

constexpr std::array<std::string_view, static_cast<size_t>(Feature::count_)> feature_names{
    "acknowledged-records",
    "consumed-records",
    "committed-transactions",
    "pipelined-requests",
    "overlapping-requests",
    "interleaved-steps",
    "preempted-reactors",
    "deferred-writes",
    "grouped-writes",
    "segments-created",
    "segments-deleted",
    "segments-compacted",
    "moves-finished",
    "records-deleted",
    "topics-deleted",
    "reassignments",
    "classic-generations",
    "static-member-restarts",
    "consumer-heartbeats",
    "share-heartbeats",
    "streams-heartbeats",
    "share-acknowledgements",
    "offset-commits",
    "leader-epochs",
    "quorum-epochs",
    "failed-starts",
    "refused-files",
    "refused-folders",
    "missing-nodes",
    "restored-snapshots",
    "restored-copies",
    "reordered-directories",
    "removed-folders",
    "producer-ids",
    "unclean-elections",
    "lost-metadata",
    "wrong-metadata-logs",
    "old-strays",
    "refused-leaders",
    "rebuilds-from-brokers",
    "dropped-metadata",
    "adoptions",
    "named-adoptions",
    "forced-elections",
    "records-in-strays",
    "records-in-truncated-files",
    "segments-uploaded",
    "remote-segments-deleted",
    "downloads",
    "denied-reads",
    "take-overs",
    "later-uploads",
    "owner-deletions",
    "shared-prefixes",
};
constexpr std::array<std::string_view, static_cast<size_t>(FileOperation::count_)> operation_names{
    "open", "read", "write", "truncate", "sync", "list", "mkdir", "remove", "rename"};
constexpr std::array<std::string_view, static_cast<size_t>(FileKind::count_)> kind_names{".log",
                                                                                         ".index",
                                                                                         ".timeindex",
                                                                                         ".txnindex",
                                                                                         ".snapshot",
                                                                                         "leader-epoch-checkpoint",
                                                                                         "partition.metadata",
                                                                                         ".cleaned/.swap",
                                                                                         ".deleted",
                                                                                         "manifest",
                                                                                         "partition folder",
                                                                                         "file of a log directory",
                                                                                         "log directory",
                                                                                         "cache of remote segments",
                                                                                         "other file"};

}  // namespace

FileKind kind_of_file(std::string_view path) {
  const auto depth = std::ranges::count(path, '/');
  const std::string_view name = path.substr(path.rfind('/') + 1);
  if (depth <= 1) return FileKind::log_directory;
  if (path.contains("/remote-log-index-cache")) return FileKind::remote_cache;
  if (name.starts_with(log::journal_name)) return FileKind::other;  // No lock is held during its writes.
  if (depth == 2) {
    const bool is_folder = name.ends_with("-delete") || name.ends_with("-future") || name.ends_with("-stray") ||
                           (!name.empty() && name.back() >= '0' && name.back() <= '9');
    return is_folder ? FileKind::partition_folder : FileKind::log_directory_file;
  }
  if (name.ends_with(".log")) return FileKind::segment;
  if (name.ends_with(".index")) return FileKind::offset_index;
  if (name.ends_with(".timeindex")) return FileKind::time_index;
  if (name.contains(".manifest")) return FileKind::manifest;
  if (name.ends_with(".deleted")) return FileKind::deleted_segment;
  if (name.ends_with(".cleaned") || name.ends_with(".swap")) return FileKind::compaction_output;
  if (name.contains(".txnindex")) return FileKind::transaction_index;
  if (name.contains(".snapshot")) return FileKind::producer_snapshot;
  if (name.starts_with("leader-epoch-checkpoint")) return FileKind::leader_epochs;
  return name.starts_with("partition.metadata") ? FileKind::partition_metadata : FileKind::other;
}

void Coverage::count(FileOperation operation, FileKind kind, bool failed) {
  Outcomes& outcomes = operations_.at(static_cast<size_t>(operation) * kinds + static_cast<size_t>(kind));
  ++(failed ? outcomes.failures : outcomes.calls);
}

void Coverage::add_seed(const Coverage& seed) {
  Coverage counted = seed;
  for (Count& each : counted.disturbances_) each.seeds = each.times > 0;
  for (Count& each : counted.features_) each.seeds = each.times > 0;
  add(counted);
}

void Coverage::add(const Coverage& other) {
  const auto add_counts = [](auto& to, const auto& from) {
    for (size_t i = 0; i < to.size(); ++i) to[i] = {to[i].times + from[i].times, to[i].seeds + from[i].seeds};
  };
  add_counts(disturbances_, other.disturbances_);
  add_counts(features_, other.features_);
  for (size_t i = 0; i < operations_.size(); ++i) {
    operations_[i].calls += other.operations_[i].calls;
    operations_[i].failures += other.operations_[i].failures;
  }
}

std::string Coverage::text() const {
  std::string text;
  const auto row = [&](std::string_view name, const auto& first, const auto& second) {
    text += fmt::format("{:<28}{:>12}{:>10}\n", name, first, second);
  };
  row("disturbance", "times", "seeds");
  for (size_t i = 0; i < disturbances_.size(); ++i)
    row(fmt::format("  {}", name_of(static_cast<Disturbance>(i))), disturbances_[i].times, disturbances_[i].seeds);
  row("feature", "times", "seeds");
  for (size_t i = 0; i < features_.size(); ++i)
    row(fmt::format("  {}", feature_names[i]), features_[i].times, features_[i].seeds);
  row("file operations on", "calls", "failures");
  std::string unreached;
  for (size_t kind = 0; kind < kinds; ++kind) {
    Outcomes sum;
    std::string never_failed;
    for (size_t operation = 0; operation < operation_names.size(); ++operation) {
      const Outcomes& each = operations_[operation * kinds + kind];
      sum = {sum.calls + each.calls, sum.failures + each.failures};
      if (each.calls > 0 && each.failures == 0) never_failed += fmt::format(" {}", operation_names[operation]);
    }
    row(fmt::format("  {}", kind_names[kind]), sum.calls, sum.failures);
    if (!never_failed.empty()) unreached += fmt::format("  {}:{}\n", kind_names[kind], never_failed);
  }
  return text + "error paths that no seed reached (operations that ran and never failed)\n" +
         (unreached.empty() ? "  none\n" : unreached);
}

}  // namespace castellan::sim::cluster
