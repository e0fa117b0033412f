// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/deleted_topics.h"

#include <ranges>

#include "common/base/backoff.h"
#include "common/logging/logger.h"
#include "replica/manager/directories/removed_topics.h"

namespace castellan::tier {

bool DeletedTopics::is_deleted(const TopicIdPartition& id) {
  if (services_.context.image().topics.partition({id.topic, 0})) return false;
  Topic& topic = topics_[id.topic];
  if (topic.has_existed) return true;
  if (services_.context.now().monotonic < topic.next_search || !services_.metadata.leads_metadata_of(id)) return false;
  topic.next_search = MonotonicTime::never();
  unsearched_.insert(id);
  if (!std::exchange(is_searching_, true)) services_.post([this] { search(); });
  return false;
}

void DeletedTopics::on_image() {
  const auto& now = services_.context.image().topics.by_id;
  diff(image_topics_, now, [this](TopicId id, const image::Topic* /*before*/, const image::Topic* after) {
    if (after == nullptr) topics_[id].has_existed = true;
  });
  image_topics_ = now;
}

void DeletedTopics::on_changed(const TopicIdPartition& id) {
  if (services_.segments_of(id).is_topic_deleted()) topics_[id.topic].has_existed = true;
}

void DeletedTopics::on_leader_removed(const TopicIdPartition& id) {
  if (!services_.context.image().topics.partition({id.topic, 0})) deleted_here_.insert(id);
}

void DeletedTopics::run_pass() {
  constexpr int passes_before_any_broker = 10;
  static constexpr std::chrono::hours empty_topic_retention{24};
  std::set<TopicId> topics;
  const auto before = std::exchange(progress_, {});
  for (const auto& [id, segments] : services_.metadata.catalog().partitions()) {
    if (segments.count() == 0 && !loading_.contains(id)) continue;
    topics.insert(id.topic);
    if (!is_deleted(id)) continue;
    const auto earlier = before.find(id);
    const bool is_stalled = earlier != before.end() && segments.count() >= earlier->second.segments;
    const int stalled_passes = is_stalled ? earlier->second.stalled_passes + 1 : 0;
    progress_[id] = {segments.count(), stalled_passes};
    if (stalled_passes >= (services_.metadata.leads_metadata_of(id) ? 1 : passes_before_any_broker))
      deleted_here_.insert(id);
  }
  // A leader whose metadata is behind may still upload for a deleted topic.
  const MonotonicTime now = services_.context.now().monotonic;
  for (auto& [id, topic] : topics_)
    topic.empty_since = topics.contains(id) ? std::nullopt : std::optional(topic.empty_since.value_or(now));
  std::erase_if(topics_, [now](const auto& entry) {
    return now - entry.second.empty_since.value_or(now) > empty_topic_retention;
  });
  std::erase_if(deleted_here_, [&](const TopicIdPartition& id) { return !topics.contains(id.topic); });
  for (const TopicIdPartition& id : deleted_here_) {
    if (services_.metadata.is_loaded(id)) services_.visit_after(id, {});
    else load(id);
  }
}

void DeletedTopics::load(const TopicIdPartition& id) {
  if (!loading_.insert(id).second) return;
  services_.metadata.catch_up(id, [this, id] {
    loading_.erase(id);
    services_.visit_after(id, {});
  });
}

void DeletedTopics::search() {
  store::Context& context = services_.context;
  is_searching_ = !unsearched_.empty();
  if (!is_searching_) return;
  const auto searched = std::exchange(unsearched_, {});
  auto find_deleted = [&files = context.files, searched,
                       folder = io::join(context.static_server().metadata_log_dir, "__cluster_metadata-0"),
                       end = context.image().last_offset + 1] {
    const auto topics = searched | std::views::transform(&TopicIdPartition::topic) | std::ranges::to<std::set>();
    return store::find_removed_topics(files, folder, end, topics);
  };
  services_.completions.on_worker(std::move(find_deleted),
                                  std::bind_front(&DeletedTopics::on_searched, this, searched));
}

// The image may only be behind, so the search is repeated, ever more rarely.
void DeletedTopics::on_searched(const std::set<TopicIdPartition>& searched, const std::set<TopicId>& deleted) {
  constexpr int searches_before_warning = 6;
  constexpr std::chrono::seconds first_pause{1}, max_pause{1 << 16};
  for (const TopicIdPartition& id : searched) {
    Topic& topic = topics_[id.topic];
    topic.has_existed |= deleted.contains(id.topic);
    topic.next_search = services_.context.now().monotonic + exponential_backoff(topic.searches, first_pause, max_pause);
    const auto& segments = services_.segments_of(id);
    if (!topic.has_existed && ++topic.searches >= searches_before_warning && !segments.empty()) {
      logging::server.warn(
          "the remote segments of topic {} with id {} are kept. The topic does not exist, but no metadata record shows "
          "that it was deleted. Remove its objects from the store if they are not needed",
          segments.all().front()->topic, id.topic);
    }
  }
  search();
}

}  // namespace castellan::tier
