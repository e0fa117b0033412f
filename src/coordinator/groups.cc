// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/groups.h"

#include "store/context.h"
#include "store/topic_names.h"

namespace castellan::coordinator {

namespace {

class Topics : public group::TopicsView {
 public:
  explicit Topics(const image::Image& image) : image_(image) {}
  std::optional<std::string> topic_name(const Uuid& id) const override {
    const auto* topic = image_.topics.topic(TopicId{id});
    return topic ? std::optional(topic->name) : std::nullopt;
  }
  Uuid topic_id(std::string_view name) const override {
    const auto* topic = image_.topics.by_name(name);
    return topic ? topic->id.value : Uuid{};
  }
  bool has_partition(std::string_view name, int32_t partition) const override { return image_.topics.partition(name, partition) != nullptr; }

 private:
  const image::Image& image_;
};

group::Configuration configuration_of(const store::Context& context, int32_t partition_count) {
  const auto& values = context.server().values;
  const auto milliseconds = [&](std::string_view key) { return std::chrono::milliseconds(values.integer(key)); };
  group::Configuration configuration;
  configuration.session_timeout_min = milliseconds("group.min.session.timeout.ms");
  configuration.session_timeout_max = milliseconds("group.max.session.timeout.ms");
  configuration.initial_rebalance_delay = milliseconds("group.initial.rebalance.delay.ms");
  configuration.group_size_max = static_cast<int32_t>(values.integer("group.max.size"));
  configuration.metadata_size_max = static_cast<int32_t>(values.integer("offset.metadata.max.bytes"));
  configuration.offsets_retention = std::chrono::minutes(values.integer("offsets.retention.minutes"));
  configuration.retention_check_interval = milliseconds("offsets.retention.check.interval.ms");
  configuration.consumer_session_timeout = milliseconds("group.consumer.session.timeout.ms");
  configuration.share_session_timeout = milliseconds("group.share.session.timeout.ms");
  configuration.streams_session_timeout = milliseconds("group.streams.session.timeout.ms");
  configuration.commit_timeout = milliseconds("offsets.commit.timeout.ms");
  configuration.offsets_partitions = partition_count;
  return configuration;
}

}  // namespace

Groups::Groups(store::Context& context, store::Partitions& partitions)
    : Runtime(context, partitions, {store::offsets_topic, "offsets.topic.num.partitions", "offsets.topic.compression.codec"}) {}
Groups::~Groups() = default;

void Groups::configure() {
  if (coordinator_) {
    coordinator_->set_configuration(configuration_of(context_, partition_count()));
  } else {
    coordinator_ = std::make_unique<group::Coordinator>(configuration_of(context_, partition_count()), context_.prng.next());
  }
}

void Groups::on_image(const image::Image* before, const image::Image& after) {
  if (!before) return;
  group::TopicsDeleted deleted;
  diff(before->topics.by_id, after.topics.by_id, [&](const TopicId& id, const image::Topic* old, const image::Topic* now) {
    if (old && !now) deleted.topics.push_back({old->name, id.value});
  });
  if (!deleted.topics.empty()) step(std::move(deleted));
}

void Groups::handle(group::ApiRequest request, Reply reply) {
  request.token = ++last_token_;
  waiting_.emplace(request.token, std::move(reply));
  step(std::move(request));
}

void Groups::step(group::CoordinatorInput input) {
  coordinator_->step(context_.now(), Topics(context_.image()), std::move(input));
  settle();
}

void Groups::on_event(runtime::Event event) { coordinator_->step(context_.now(), Topics(context_.image()), std::move(event)); }

bool Groups::perform_actions() {
  const auto actions = coordinator_->take_actions();
  for (const auto& action : actions) {
    if (const auto* records = std::get_if<runtime::AppendTo>(&action)) {
      append(*records);
      continue;
    }
    const auto& answer = std::get<group::ApiReply>(action);
    if (auto waiting = waiting_.extract(answer.token)) waiting.mapped()(answer.response);
  }
  return !actions.empty();
}

}  // namespace castellan::coordinator
