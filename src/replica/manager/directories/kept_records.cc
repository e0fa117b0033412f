// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/kept_records.h"

#include <algorithm>

#include "log/truncated_files.h"

namespace castellan::store {

std::vector<std::string> KeptRecords::find_in(const std::string& folder) {
  for (const auto& entry : files_.list(folder).value_or(std::vector<io::DirectoryEntry>{})) {
    if (log::has_committed_records(entry.name)) add(io::join(folder, entry.name));
  }
  std::vector<std::string> found;
  const std::string prefix = io::join(folder, "");
  for (auto path = paths_.lower_bound(prefix); path != paths_.end() && path->starts_with(prefix); ++path) {
    if (files_.exists(*path)) found.push_back(*path);
  }
  return found;
}

Result<std::vector<std::string>> KeptRecords::other_files_in(const std::string& folder) const {
  TRY(const auto entries, files_.list(folder));
  std::vector<std::string> others;
  for (const auto& entry : entries) {
    if (!log::has_committed_records(entry.name)) others.push_back(io::join(folder, entry.name));
  }
  return others;
}

Result<void> KeptRecords::rename_folder(const std::string& from, const std::string& to) {
  const auto paths = find_in(from);
  TRY_VOID(files_.rename(from, to));
  for (const std::string& path : paths) {
    paths_.erase(path);
    add(io::join(to, io::base_name(path)));
  }
  return {};
}

size_t KeptRecords::count() const {
  return std::ranges::count_if(paths_, [this](const std::string& path) { return files_.exists(path); });
}

}  // namespace castellan::store
