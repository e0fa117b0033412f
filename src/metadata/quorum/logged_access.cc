// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/logged_access.h"

#include "metadata/image/apply.h"
#include "metadata/quorum/logged_records.h"

namespace castellan::quorum {
namespace {

void note_record(image::Replay& access, const image::MetadataRecord& record) {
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
    return;
  std::ignore = access.apply(record, Offset{-1});  // who reads the log in earnest will complain
}

}  // namespace

Result<image::Image> logged_access(io::FileSystem& files, const MetadataDirectory& directory) {
  image::Replay access;
  if (!directory.snapshot || *directory.snapshot == raft::bootstrap_snapshot) {
    for (const auto& record : directory.bootstrap_records) note_record(access, record);
  }
  TRY(const Offset next, read_logged_records(files, directory, [&](const LoggedRecord& logged) {
        if (logged.record) note_record(access, *logged.record);
        return Result<void>{};
      }));
  image::Image image = access.stable();
  image.last_offset = next - 1;
  return image;
}

}  // namespace castellan::quorum
