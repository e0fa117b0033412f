// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The steps of an adoption. Each is on disk before the next begins, and each may be repeated.
//
//   step                                         a node that starts after it
//   1. remove the clean shutdown marker          registers as after a crash
//   2. mark the stray                            ignores the marks of a stray
//   3. give the partition's folders its entries  replays those of the journal twice, which changes nothing
//   4. set those folders aside                   has lost that replica's folder
//   5. remove the name's checkpoint entries      the same
//   6. give the stray its name                   recovers it, and reports that it may lack records
//   7. list it in the directory's journal        the same. Without this step, its first append lists it

#include "replica/manager/directories/adoption.h"

#include "common/base/check.h"
#include "log/directory/directory.h"
#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "log/journal/entry_reader.h"
#include "log/segment.h"
#include "replica/manager/directories/folder_marks.h"
#include "replica/state/folder_state.h"

namespace castellan::store {

namespace {

// Castellan 1.2.0 wrote these files into strays.
constexpr std::string_view marks_of_earlier_strays[] = {"castellan.kept", "castellan.superseded"};

// Returns nothing for a folder without segments, such as one that has only truncated records.
Result<std::optional<int64_t>> last_segment_of(const io::FileSystem& files, const std::string& folder) {
  TRY(const auto entries, files.list(folder));
  std::optional<int64_t> last;
  for (const io::DirectoryEntry& entry : entries) {
    const auto base = log::parse_segment_file_name(entry.name);
    if (base && entry.name == log::segment_file_name(*base, log::log_suffix)) last = base;
  }
  return last;
}

// Marks the stray as incomplete, because it may be an older copy. It may not have been closed cleanly either.
Result<void> mark_for_adoption(io::FileSystem& files, const std::string& stray) {
  TRY(const auto last_segment, last_segment_of(files, stray));
  const std::string rescan = log::segment_file_name(last_segment.value_or(0), log::rescan_suffix);
  TRY_VOID(files.open(io::join(stray, rescan), io::OpenMode::create));
  const auto adopted = partition::next(partition::FolderState::stray, partition::FolderEvent::adopted);
  CHECK(adopted.has_value());
  TRY(const StoredFolderState marked, read_folder_state(files, stray));
  TRY_VOID(store_folder_state(files, stray, marked.state, *adopted));
  for (const std::string_view mark : marks_of_earlier_strays) TRY_VOID(files.remove(io::join(stray, mark)));
  return files.sync_directory(stray);
}

// Syncs also the directories that this run has not changed, because a run that failed may have.
Result<void> sync_log_dirs(io::FileSystem& files, const AdoptionPlan& plan) {
  for (const std::string& directory : plan.log_dirs) TRY_VOID(files.sync_directory(directory));
  return {};
}

// After a crash, only a journal may have a folder's last records. A start would offer them to the adopted folder.
Result<void> copy_journal_entries(io::FileSystem& files, const AdoptionPlan& plan) {
  std::vector<std::pair<std::string, log::StoredJournal>> journals;
  for (const std::string& directory : plan.log_dirs) {
    TRY(auto stored, log::read_journal(files, directory));
    journals.emplace_back(directory, std::move(stored));
  }
  for (const AdoptionPlan::Adoption& adoption : plan.adoptions) {
    for (const std::string& folder : adoption.displaced) {
      const auto topic = log::read_partition_metadata(files, folder).value_or(std::nullopt);
      const TopicIdPartition id{topic.value_or(adoption.topic.value_or(TopicId{})), adoption.name.partition};
      std::ranges::stable_partition(journals, [&](const auto& one) { return one.first == io::parent(folder); });
      TRY_VOID(log::move_entries_to_folder(files, folder, [&](const log::VisitEntry& visit) -> Result<void> {
        for (const auto& [directory, stored] : journals)
          TRY_VOID(log::read_stored_entries(files, directory, stored, id, visit));
        return {};
      }));
    }
  }
  return {};
}

Result<std::vector<DisplacedFolder>> displace_folders(io::FileSystem& files, const AdoptionPlan& plan, Prng& prng) {
  std::vector<DisplacedFolder> displaced;
  for (const AdoptionPlan::Adoption& adoption : plan.adoptions) {
    for (const std::string& path : adoption.displaced) {
      const std::string name = log::folder_name(adoption.name, log::FolderKind::stray, prng.uuid());
      displaced.push_back({path, io::join(io::parent(path), name)});
      TRY_VOID(files.rename(path, displaced.back().stray));
    }
  }
  return displaced;
}

// Removes the entries, which describe another folder: its log start offset would delete records of the stray.
Result<void> forget_checkpoint_entries(log::LogDirectory& directory, const AdoptionPlan& plan) {
  for (const AdoptionPlan::Adoption& adoption : plan.adoptions) directory.forget(adoption.name);
  const auto purge = directory.begin_purge();
  return purge ? purge->run() : Result<void>{};
}

// Lists the adopted folders, so that their loss is noticed. An entry beside the stray would show a later folder.
Result<void> list_in_journal(log::LogDirectory& directory, const AdoptionPlan& plan) {
  for (const AdoptionPlan::Adoption& adoption : plan.adoptions) {
    if (adoption.directory == directory.path() && adoption.topic)
      directory.note_made({{*adoption.topic, adoption.name.partition}});
  }
  return directory.sync_made();
}

}  // namespace

Result<bool> has_had_records(io::FileSystem& files, const std::string& folder) {
  TRY(const auto last_segment, last_segment_of(files, folder));
  if (!last_segment) return false;
  TRY(const bool is_unused, log::has_never_had_records(files, folder));
  return !is_unused;
}

Result<std::vector<DisplacedFolder>> adopt(io::FileSystem& files, const AdoptionPlan& plan, Prng& prng) {
  std::vector<std::unique_ptr<log::LogDirectory>> directories;
  for (const std::string& path : plan.log_dirs) {
    TRY(auto directory, log::LogDirectory::open(files, path));
    directories.push_back(std::move(directory));
  }
  for (const auto& directory : directories) {
    if (std::ranges::contains(plan.adoptions, directory->path(), &AdoptionPlan::Adoption::directory))
      TRY_VOID(directory->begin());
  }
  for (const AdoptionPlan::Adoption& adoption : plan.adoptions) TRY_VOID(mark_for_adoption(files, adoption.stray));
  TRY_VOID(copy_journal_entries(files, plan));
  TRY(auto displaced, displace_folders(files, plan, prng));
  TRY_VOID(sync_log_dirs(files, plan));
  for (const auto& directory : directories) TRY_VOID(forget_checkpoint_entries(*directory, plan));
  TRY_VOID(sync_log_dirs(files, plan));
  for (const AdoptionPlan::Adoption& adoption : plan.adoptions)
    TRY_VOID(files.rename(adoption.stray, io::join(adoption.directory, log::folder_name(adoption.name))));
  TRY_VOID(sync_log_dirs(files, plan));
  for (const auto& directory : directories) TRY_VOID(list_in_journal(*directory, plan));
  TRY_VOID(sync_log_dirs(files, plan));
  return displaced;
}

}  // namespace castellan::store
