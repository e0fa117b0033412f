// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/own_directories.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <system_error>

#include "log/directory/meta_properties.h"
#include "tools/dev/node_settings.h"
#include "tools/exceptions.h"

namespace castellan::cli::dev {
namespace {

constexpr const char* bucket_key = "rsm.config.storage.root";
constexpr const char* data_path_keys[] = {"log.dirs", bucket_key, "rsm.config.fetch.chunk.cache.path"};

bool has_meta_properties(const std::string& directory, const io::FileSystem& files) {
  return files.exists(io::join(directory, log::meta_properties_name));
}

// By its name, or after symbolic links are resolved. A folder is within itself.
bool is_within(const std::string& path, const std::string& folder) {
  namespace fs = std::filesystem;
  const auto is_below = [](const fs::path& inner, const fs::path& outer) {
    const fs::path relative = inner.lexically_normal().lexically_relative(outer.lexically_normal());
    return !relative.empty() && *relative.begin() != "..";
  };
  std::error_code ignored;  // a failure gives an empty path, which is below no folder
  const fs::path absolute = fs::absolute(path, ignored);
  return is_below(absolute, folder) ||
         is_below(fs::weakly_canonical(absolute, ignored), fs::weakly_canonical(folder, ignored));
}

// Empty if the node does not have it.
std::string setting_of(const LocalNode& node, const char* key) {
  return config::parse_properties(node.settings, "").value_or(config::ConfigMap())[key];
}

// `own` is a directory of `folder`, and `stored` is its path in the settings. Returns the data folder for which that
// path was written, if it is another one. An existing directory outside any data folder is the operator's choice.
std::optional<std::string> former_folder_of(const std::string& stored, const std::string& own,
                                            const std::string& folder, const io::FileSystem& files) {
  const std::string suffix = own.substr(folder.size());
  if (!files.exists(own) || !stored.ends_with(suffix) || stored == suffix || stored.contains(',')) return std::nullopt;
  if (is_within(stored, own)) return std::nullopt;
  std::string former = stored.substr(0, stored.size() - suffix.size());
  const bool is_data_folder =
      files.exists(io::join(former, "server.properties")) || files.exists(io::join(former, "cluster-id"));
  if (files.exists(stored) && !is_data_folder) return std::nullopt;
  return former;
}

std::optional<std::string> find_former_folder(const std::string& folder, const std::vector<LocalNode>& nodes,
                                              const io::FileSystem& files) {
  for (const LocalNode& node : nodes) {
    const std::string own = io::join(node.folder, "log");
    if (!has_meta_properties(own, files)) continue;
    if (auto former = former_folder_of(setting_of(node, "log.dirs"), own, folder, files)) return former;
    if (auto former = former_folder_of(setting_of(node, bucket_key), io::join(folder, "bucket"), folder, files))
      return former;
  }
  return std::nullopt;
}

}  // namespace

Result<void> follow_moved_folder(const std::string& folder, std::vector<LocalNode>& nodes,
                                 const io::FileSystem& files) {
  const auto former = find_former_folder(folder, nodes, files);
  if (!former) return {};
  // A node of a cluster follows the others, also if it has lost its own log directory.
  for (LocalNode& node : nodes) {
    for (const char* key : data_path_keys) {
      const std::string stored = setting_of(node, key);
      if (!stored.starts_with(*former + '/') || stored.contains(',')) continue;
      // The folder may have been moved into the former one, and this path corrected by hand.
      if (is_within(folder, *former) && is_within(stored, folder)) continue;
      node.settings = with_setting(node.settings, key, folder + stored.substr(former->size()));
      node.former_folder = *former;
    }
    const std::string bucket = setting_of(node, bucket_key);
    if (!bucket.empty() && !is_within(bucket, folder) && files.exists(*former)) {
      return mistake(
          "{} is a copy of {}, and both would use the tiered storage in {}. Copy that directory too, and set {} and "
          "log.dirs in {} to the copies",
          folder, *former, bucket, bucket_key, node.settings_file());
    }
  }
  return {};
}

Result<void> check_own_directories(const LocalNode& node, const io::FileSystem& files) {
  const std::vector<std::string> directories = node.config.all_directories();
  const auto outside =
      std::ranges::find_if(directories, [&](const std::string& path) { return !is_within(path, node.folder); });
  if (outside == directories.end()) return {};
  const std::string own = io::join(node.folder, "log");
  const bool uses_own = std::ranges::any_of(directories, [&](const std::string& path) { return is_within(path, own); });
  if (has_meta_properties(own, files) && (!uses_own || !node.former_folder.empty())) {
    return mistake(
        "{0} names the directory {1}, but its folder has data of its own in {2}. To use {2}, correct log.dirs and "
        "metadata.log.dir in that file. To use {1}, move {2} away",
        node.settings_file(), *outside, own);
  }
  if (is_formatted(node, files)) return {};
  return mistake(
      "{0} names the directory {1}, which is not formatted and is outside {2}. Set log.dirs to {3} and remove "
      "metadata.log.dir, or format it with castellan storage format",
      node.settings_file(), *outside, node.folder, own);
}

bool is_formatted(const LocalNode& node, const io::FileSystem& files) {
  return std::ranges::any_of(node.config.all_directories(),
                             [&](const std::string& directory) { return has_meta_properties(directory, files); });
}

}  // namespace castellan::cli::dev
