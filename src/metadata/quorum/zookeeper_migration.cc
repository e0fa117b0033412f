// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/zookeeper_migration.h"

#include <map>
#include <utility>

#include "common/base/trimmed.h"
#include "common/base/upper_case.h"
#include "log/metadata_snapshot.h"
#include "log/segment.h"
#include "log/segment_scan.h"
#include "metadata/quorum/acknowledged.h"
#include "metadata/quorum/metadata_directory.h"
#include "protocol/record/reader.h"

namespace castellan::quorum {
namespace {

// These numbers are in ZkMigrationStateRecord.
enum class MigrationState : int8_t { none = 0, migration = 1, pre_migration = 2, post_migration = 3 };

void note_migration_state(const record::BatchView& batch, MigrationState& state) {
  if (batch.is_control()) return;
  record::RecordReader reader(batch);
  image::MetadataRecord decoded;
  for (record::Record record; reader.next(record).value_or(false);) {
    if (!image::decode_metadata_record(record.value.value_or(BytesView{}), decoded)) continue;
    if (const auto* change = std::get_if<wire::ZkMigrationStateRecord>(&decoded.message))
      state = static_cast<MigrationState>(change->zk_migration_state);
  }
}

Result<MigrationState> read_migration_state(io::FileSystem& files, const std::string& folder) {
  MigrationState state = MigrationState::none;
  TRY(const auto snapshots, log::list_snapshots(files, folder));
  // An earlier start has checked these records, or has fetched them.
  const auto committed = AcknowledgedFile(files, folder, committed_name).read().value_or(std::nullopt);
  int64_t covered = committed ? committed->position.offset.value : 0;
  if (!snapshots.empty() && snapshots.back().end_offset > covered) {
    covered = snapshots.back().end_offset;
    TRY(const auto reader, log::SnapshotReader::open(files, folder, snapshots.back()));
    while (const auto batch = reader->next().value_or(std::nullopt)) note_migration_state(*batch, state);
  }
  TRY(const auto entries, files.list(folder));
  std::map<int64_t, std::string> segments;
  for (const auto& entry : entries) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (base && entry.name.ends_with(log::log_suffix)) segments.emplace(*base, io::join(folder, entry.name));
  }
  for (const auto& [base, path] : segments) {
    if (const auto next = segments.upper_bound(base); next != segments.end() && next->first <= covered) continue;
    TRY(const auto file, files.open(path, io::OpenMode::read_only));
    TRY(const uint64_t size, file->size());
    log::SegmentScanner scanner(*file, 0, size, base, base, INT64_MAX, log::ScanDepth::checksums);
    TRY_VOID(scanner.for_each([&](const record::BatchView& batch) {
      if (batch.next_offset() > covered) note_migration_state(batch, state);
    }));
  }
  return state;
}

}  // namespace

bool is_unfinished_migration(int8_t state) {
  return MigrationState{state} == MigrationState::migration || MigrationState{state} == MigrationState::pre_migration;
}

Result<void> check_no_zookeeper_migration(io::FileSystem& files, const config::ServerConfig& server) {
  const auto setting = server.given.find("zookeeper.metadata.migration.enable");
  if (setting != server.given.end() && upper_case(std::string(trimmed(setting->second))) == "TRUE")
    return fail(ErrorCode::INVALID_CONFIG, "{}=true: {}, and then remove this setting", setting->first,
                zookeeper_migration_remedy);

  const std::string folder = io::join(server.metadata_log_dir, metadata_folder_name);
  const MigrationState state = read_migration_state(files, folder).value_or(MigrationState::none);
  if (!is_unfinished_migration(std::to_underlying(state))) return {};
  return fail(ErrorCode::INVALID_CONFIG, "{} is in the state {}: {}, on this node too", folder,
              state == MigrationState::migration ? "MIGRATION" : "PRE_MIGRATION", zookeeper_migration_remedy);
}

}  // namespace castellan::quorum
