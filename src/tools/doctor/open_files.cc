// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/doctor/open_files.h"

#include <sys/resource.h>

#include <filesystem>
#include <fstream>
#include <optional>

namespace castellan::cli::doctor {
namespace {

// A process can end at any time, so no error throws.
template <class Predicate>
std::optional<std::filesystem::path> find_entry(const std::filesystem::path& folder, const Predicate& matches) {
  std::error_code error;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end; entry.increment(error)) {
    if (matches(entry->path())) return entry->path();
  }
  return std::nullopt;
}

bool is_node_with_file(const std::filesystem::path& process, const std::filesystem::path& file) {
  std::error_code ignored;
  const std::string program = std::filesystem::read_symlink(process / "exe", ignored).filename();
  if (!program.starts_with("castellan") && program != "java") return false;
  const auto is_the_file = [&](const auto& descriptor) {
    return std::filesystem::read_symlink(descriptor, ignored) == file;
  };
  return find_entry(process / "fd", is_the_file).has_value();
}

std::optional<OpenFilesLimit> limit_of_lock_holder(const std::string& directory) {
  std::error_code error;
  const auto lock = std::filesystem::canonical(std::filesystem::path(directory) / ".lock", error);
  if (error) return std::nullopt;
  const auto process = find_entry("/proc", [&lock](const auto& entry) { return is_node_with_file(entry, lock); });
  if (!process) return std::nullopt;
  constexpr std::string_view label = "Max open files";
  std::ifstream limits(*process / "limits");
  for (std::string line; std::getline(limits, line);) {
    if (line.starts_with(label))
      return OpenFilesLimit{std::strtoull(line.c_str() + label.size(), nullptr, 10),
                            "process " + process->filename().string()};
  }
  return std::nullopt;
}

}  // namespace

OpenFilesLimit open_files_limit(const std::vector<std::string>& locked_directories) {
  if (auto limit = locked_directories.empty() ? std::nullopt : limit_of_lock_holder(locked_directories.front()))
    return *limit;
  rlimit own{};
  return {::getrlimit(RLIMIT_NOFILE, &own) == 0 ? own.rlim_max : UINT64_MAX, "this shell"};
}

}  // namespace castellan::cli::doctor
