// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/logged_access.h"

#include "metadata/image/apply.h"
#include "metadata/quorum/logged_records.h"

namespace castellan::quorum {
namespace {

// Returns whether the record bears on access.
bool note_record(image::Replay& access, const image::MetadataRecord& record) {
  constexpr int8_t of_a_node = 4;
  const auto* setting = std::get_if<wire::ConfigRecord>(&record.message);
  if ((!setting || setting->resource_type != of_a_node) &&
      // What an unfinished downgrade has removed is still in force.
      !std::holds_alternative<wire::BeginTransactionRecord>(record.message) &&
      !std::holds_alternative<wire::EndTransactionRecord>(record.message) &&
      !std::holds_alternative<wire::AbortTransactionRecord>(record.message) &&
      !std::holds_alternative<wire::AccessControlEntryRecord>(record.message) &&
      !std::holds_alternative<wire::RemoveAccessControlEntryRecord>(record.message) &&
      !std::holds_alternative<wire::UserScramCredentialRecord>(record.message) &&
      !std::holds_alternative<wire::RemoveUserScramCredentialRecord>(record.message))
    return false;
  std::ignore = access.apply(record, Offset{-1});  // who reads the log in earnest will complain
  return true;
}

}  // namespace

Result<image::Image> logged_access(io::FileSystem& files, const MetadataDirectory& directory) {
  image::Replay access;
  if (!directory.snapshot || *directory.snapshot == raft::bootstrap_snapshot) {
    for (const auto& record : directory.bootstrap_records) note_record(access, record);
  }
  // Not the end of the log: a leader may lack the records after this one, and its log may take long to get there.
  Offset last_offset{-1};
  const Offset log_from = directory.snapshot.value_or(raft::SnapshotId{}).offset;
  TRY_VOID(read_logged_records(files, directory, [&](const LoggedRecord& logged) {
    if (logged.record && note_record(access, *logged.record) && logged.offset >= log_from) last_offset = logged.offset;
    return Result<void>{};
  }));
  image::Image image = access.stable();
  image.last_offset = last_offset;
  return image;
}

}  // namespace castellan::quorum
