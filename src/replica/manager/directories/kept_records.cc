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

Result<void> KeptRecords::move(const std::vector<std::string>& paths, const std::string& folder) {
  TRY_VOID(files_.make_directories(folder));
  for (const std::string& path : paths) {
    std::string moved = io::join(folder, io::base_name(path));
    TRY_VOID(files_.rename(path, moved));
    paths_.erase(path);
    add(std::move(moved));
  }
  return {};
}

size_t KeptRecords::count() const {
  return std::ranges::count_if(paths_, [this](const std::string& path) { return files_.exists(path); });
}

}  // namespace castellan::store
