// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/image_diff.h"

#include <set>

#include "tools/shell/glob.h"
#include "tools/shell/image_tree.h"

namespace castellan::cli {

namespace {

// Two images that have only the entries in which two others differ.
struct ChangedParts {
  image::Image before;
  image::Image after;
};

template <class Map>
void keep_changed_entries(Map& before, Map& after) {
  diff(std::exchange(before, {}), std::exchange(after, {}), [&](const auto& key, const auto* old, const auto* now) {
    if (old) before.set(key, *old);
    if (now) after.set(key, *now);
  });
}

void keep_changed_topics(image::Topics& before, image::Topics& after) {
  const auto add = [](image::Topics& topics, image::Topic topic) {
    const TopicId id = topic.id;
    topics.ids.set(topic.name, id);
    topics.by_id.set(id, std::move(topic));
  };
  diff(std::exchange(before, {}).by_id, std::exchange(after, {}).by_id,
       [&](const TopicId&, const image::Topic* old, const image::Topic* now) {
         if (!old || !now) return add(old ? before : after, old ? *old : *now);
         image::Topic old_part = *old;
         image::Topic new_part = *now;
         keep_changed_entries(old_part.partitions, new_part.partitions);
         add(before, std::move(old_part));
         add(after, std::move(new_part));
       });
}

ChangedParts changed_parts(const image::Image& before, const image::Image& after) {
  ChangedParts parts{before, after};
  keep_changed_entries(parts.before.cluster.brokers, parts.after.cluster.brokers);
  keep_changed_entries(parts.before.cluster.controllers, parts.after.cluster.controllers);
  keep_changed_topics(parts.before.topics, parts.after.topics);
  keep_changed_entries(parts.before.configs.resources, parts.after.configs.resources);
  keep_changed_entries(parts.before.client_quotas, parts.after.client_quotas);
  keep_changed_entries(parts.before.acls, parts.after.acls);
  keep_changed_entries(parts.before.scram, parts.after.scram);
  keep_changed_entries(parts.before.delegation_tokens, parts.after.delegation_tokens);
  return parts;
}

using OptionalNode = std::optional<ShellNode>;

void diff_nodes(const std::string& path, const OptionalNode& before, const OptionalNode& after,
                std::span<const std::string> pattern, std::string& lines) {
  if (!(before ? before : after)->is_directory()) {
    if (!pattern.empty() || (before && after && before->text() == after->text())) return;
    if (before) lines += fmt::format("- {}: {}\n", path, before->text());
    if (after) lines += fmt::format("+ {}: {}\n", path, after->text());
    return;
  }
  std::set<std::string> names;
  for (const OptionalNode* node : {&before, &after}) {
    if (!*node) continue;
    for (std::string& name : (*node)->names()) names.insert(std::move(name));
  }
  for (const std::string& name : names) {
    const std::string below = fmt::format("{}/{}", path, name);
    const bool named = !pattern.empty() && pattern.front() == name;
    const bool matches = pattern.empty() || (is_glob(pattern.front()) && glob_matches(pattern.front(), name));
    if (!named && (!matches || below == "/image/provenance" || below == "/image/topics/byId")) continue;
    const OptionalNode old_child = before ? before->child(name) : std::nullopt;
    const OptionalNode new_child = after ? after->child(name) : std::nullopt;
    if (old_child || new_child)
      diff_nodes(below, old_child, new_child, pattern.subspan(pattern.empty() ? 0 : 1), lines);
  }
}

}  // namespace

std::string diff_images(const image::Image& before, const image::Image& after,
                        std::span<const std::vector<std::string>> paths) {
  const ChangedParts parts = changed_parts(before, after);
  const OptionalNode old_tree = metadata_tree(parts.before);
  const OptionalNode new_tree = metadata_tree(parts.after);
  std::string lines;
  for (const auto& path : paths) diff_nodes("", old_tree, new_tree, path, lines);
  return lines;
}

}  // namespace castellan::cli
