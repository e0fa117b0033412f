// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which strays are adopted. These functions only read.

#include <map>

#include "log/directory/partition_folder.h"
#include "log/directory/partition_metadata.h"
#include "log/segment.h"
#include "metadata/image/image.h"
#include "replica/manager/directories/adoption.h"

namespace castellan::store {

namespace {

// Returns what the names of a partition's strays have in common. A long topic name is cut off there.
std::string stem_of_strays(const log::TopicPartition& name) { return log::folder_name(name, log::FolderKind::stray); }

// Returns nothing if the file is missing or corrupt. The broker takes such a folder for that of the current topic.
Result<std::optional<TopicId>> topic_id_in(const io::FileSystem& files, const std::string& folder) {
  auto id = log::read_partition_metadata(files, folder);
  if (!id && id.error().code == ErrorCode::CORRUPT_MESSAGE) return std::nullopt;
  return id;
}

class AdoptionPlanner {
 public:
  AdoptionPlanner(io::FileSystem& files, const StoppedNode& node) : files_(files), node_(node) {}

  Result<AdoptionPlan> plan_named(std::span<const std::string> paths) && {
    TRY_VOID(list_folders());
    for (const std::string& path : paths) {
      if (!strays_.contains(path)) {
        TRY_VOID(skip_adopted(path));
        continue;
      }
      TRY(Adoption adoption, describe(path));
      TRY_VOID(check_named(adoption));
      plan_.adoptions.push_back(std::move(adoption));
    }
    return std::move(plan_);
  }

  Result<AdoptionPlan> plan_all() && {
    TRY_VOID(list_folders());
    std::map<log::TopicPartition, std::vector<Adoption>> candidates;
    for (const auto& [path, stray] : strays_) {
      TRY(Adoption adoption, describe(path));
      TRY(auto skipped, find_reason_to_skip(adoption));
      if (skipped) plan_.skipped.push_back(std::move(*skipped));
      else candidates[adoption.name].push_back(std::move(adoption));
    }
    for (auto& [name, rivals] : candidates) {
      if (rivals.size() == 1) {
        plan_.adoptions.push_back(std::move(rivals.front()));
        continue;
      }
      const std::string reason = fmt::format("{} strays have records of {}", rivals.size(), name.text());
      for (const Adoption& rival : rivals) plan_.skipped.push_back({rival.stray, reason, true});
    }
    return std::move(plan_);
  }

 private:
  using Adoption = AdoptionPlan::Adoption;
  using Skipped = AdoptionPlan::Skipped;
  struct Stray {
    std::string directory;
    log::TopicPartition name;
  };

  Result<void> list_folders() {
    for (const std::string& directory : node_.log_dirs) {
      if (std::ranges::contains(plan_.log_dirs, directory)) continue;
      plan_.log_dirs.push_back(directory);
      TRY(const auto entries, files_.list(directory));
      for (const io::DirectoryEntry& entry : entries) {
        const auto folder = log::parse_folder_name(entry.name);
        if (!entry.is_directory || !folder || folder->partition.topic == metadata_topic_name) continue;
        const std::string path = io::join(directory, entry.name);
        if (folder->kind == log::FolderKind::stray) strays_[path] = {directory, folder->partition};
        else if (folder->kind != log::FolderKind::deleted) in_use_[folder->partition].push_back(path);
      }
    }
    return {};
  }

  const image::Topic* topic_of(const std::optional<TopicId>& id) const {
    return node_.topics && id ? node_.topics->topic(*id) : nullptr;
  }

  Result<Adoption> describe(const std::string& path) const {
    const Stray& stray = strays_.at(path);
    Adoption adoption{.stray = path, .directory = stray.directory, .name = stray.name};
    TRY(adoption.topic, topic_id_in(files_, path));
    if (const image::Topic* topic = topic_of(adoption.topic)) adoption.name.topic = topic->name;
    if (const auto folders = in_use_.find(adoption.name); folders != in_use_.end())
      adoption.displaced = folders->second;
    if (node_.topics) {
      const image::Partition* metadata = node_.topics->partition(adoption.name.topic, adoption.name.partition);
      adoption.is_unassigned = !metadata || !image::contains(metadata->replicas(), node_.id);
    }
    return adoption;
  }

  // Returns why no broker would open the folder under its new name, or nothing.
  std::optional<std::string> find_obstacle(const Adoption& adoption) const {
    if (topic_of(adoption.topic)) return std::nullopt;
    const log::TopicPartition longer{adoption.name.topic + "x", adoption.name.partition};
    if (stem_of_strays(longer) == stem_of_strays(adoption.name))
      return "its topic's name may be cut off, and the node's metadata lacks its topic id";
    const image::Topic* current = node_.topics ? node_.topics->by_name(adoption.name.topic) : nullptr;
    if (!current || !adoption.topic) return std::nullopt;
    return fmt::format("it has the topic id {}, but {} has the id {} in the node's metadata", *adoption.topic,
                       current->name, current->id);
  }

  Result<void> check_named(const Adoption& adoption) const {
    const auto refuse = [&](std::string_view reason) {
      return fail(ErrorCode::INVALID_REQUEST, "{} cannot be adopted: {}", adoption.stray, reason);
    };
    TRY(const bool has_records, has_had_records(files_, adoption.stray));
    if (!has_records) return refuse("it has no records");
    if (const auto obstacle = find_obstacle(adoption))
      return refuse(*obstacle + ". If the node has the wrong metadata log, correct that first");
    if (const auto rival = std::ranges::find(plan_.adoptions, adoption.name, &Adoption::name);
        rival != plan_.adoptions.end())
      return refuse(fmt::format("{} is named too, and {} can have only one folder", rival->stray, rival->name.text()));
    for (const std::string& folder : adoption.displaced) {
      if (is_foreign(folder)) return refuse(folder + " is in its way, and is no partition's folder. Move it elsewhere");
    }
    return {};
  }

  bool is_foreign(const std::string& folder) const {
    return !log::is_partition_folder(files_, folder) && !log::is_empty_folder(files_, folder);
  }

  // Accepts the name of a stray that an interrupted run has renamed. No broker has opened a folder with a rescan file.
  Result<void> skip_adopted(const std::string& path) {
    const auto stray = log::parse_folder_name(io::base_name(path));
    const auto is_rescan = [](const io::DirectoryEntry& entry) { return entry.name.ends_with(log::rescan_suffix); };
    for (const auto& [name, folders] : in_use_) {
      if (!stray || stray->kind != log::FolderKind::stray) break;
      if (stem_of_strays(name) != stem_of_strays(stray->partition)) continue;
      const std::string live = io::join(io::parent(path), log::folder_name(name));
      if (!files_.is_directory(live)) continue;
      TRY(const auto entries, files_.list(live));
      if (std::ranges::none_of(entries, is_rescan)) continue;
      plan_.skipped.push_back({path, fmt::format("it does not exist, and {} is adopted already", live)});
      return {};
    }
    return fail(ErrorCode::INVALID_REQUEST, "{} is not a stray in the node's log directories", path);
  }

  Result<std::optional<Skipped>> find_reason_to_skip(const Adoption& adoption) const {
    const auto skip = [&](std::string reason, bool needs_decision = false) {
      return std::optional(Skipped{adoption.stray, std::move(reason), needs_decision});
    };
    TRY(const bool has_records, has_had_records(files_, adoption.stray));
    if (!has_records) return skip("it has no records");
    if (auto obstacle = find_obstacle(adoption)) return skip(std::move(*obstacle));
    if (adoption.is_unassigned) return skip("the node's metadata has no such replica on this node");
    for (const std::string& folder : adoption.displaced) {
      if (is_foreign(folder)) return skip(folder + " is in its way, and is no partition's folder", true);
      TRY(const bool is_used, has_had_records(files_, folder));
      if (!is_used) continue;
      TRY(const auto topic, topic_id_in(files_, folder));
      if (!topic || topic == adoption.topic || topic_of(topic)) return skip(folder + " has records of its topic");
      if (!node_.topics) return skip(folder + " has records of another topic id, and the node has no metadata", true);
    }
    if (!adoption.topic) return skip("it has no topic id", true);
    return std::nullopt;
  }

  io::FileSystem& files_;
  const StoppedNode& node_;
  std::map<std::string, Stray> strays_;                             // by path
  std::map<log::TopicPartition, std::vector<std::string>> in_use_;  // live folders and copies of moves
  AdoptionPlan plan_;
};

}  // namespace

Result<AdoptionPlan> plan_adoption(io::FileSystem& files, const StoppedNode& node,
                                   std::span<const std::string> strays) {
  return AdoptionPlanner(files, node).plan_named(strays);
}

Result<AdoptionPlan> plan_adoption_of_all(io::FileSystem& files, const StoppedNode& node) {
  return AdoptionPlanner(files, node).plan_all();
}

}  // namespace castellan::store
