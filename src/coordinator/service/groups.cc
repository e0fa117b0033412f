// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/groups.h"

#include "common/logging/audit.h"
#include "common/logging/logger.h"
#include "coordinator/service/group_handover.h"
#include "coordinator/service/group_settings.h"
#include "coordinator/service/share_persister.h"
#include "replica/manager/context.h"
#include "replica/manager/topic_names.h"

namespace castellan::coordinator {

Groups::Groups(store::Context& context, store::ReplicaManager& partitions, Peers& peers, SharePersister& persister,
               metrics::Registry& registry)
    : Runtime(context, partitions,
              {.topic = store::offsets_topic,
               .partitions_key = "offsets.topic.num.partitions",
               .compression_key = "offsets.topic.compression.codec"}),
      peers_(peers),
      persister_(persister),
      registry_(registry) {}
Groups::~Groups() = default;

void Groups::configure() {
  if (!coordinator_) coordinator_ = std::make_unique<group::Coordinator>(group::Configuration{}, context_.prng.next());
  coordinator_->set_node_id(context_.node_id);
  coordinator_->set_image(context_.metadata);
  if (settings_ == context_.settings && coordinator_->configuration().offsets_partitions == partition_count()) return;
  settings_ = context_.settings;
  group::Configuration configuration = group_settings(settings_->values);
  configuration.offsets_partitions = partition_count();
  coordinator_->set_configuration(configuration);
}

void Groups::on_image(const image::Image* before, const image::Image& after) {
  if (!before) return;
  group::TopicsDeleted deleted;
  diff(before->topics.by_id, after.topics.by_id,
       [&](const TopicId& id, const image::Topic* old, const image::Topic* now) {
         if (old && !now) deleted.topics.push_back({old->name, id.value});
       });
  if (!deleted.topics.empty()) step(std::move(deleted));
}

void Groups::handle(group::ApiRequest request, Reply reply) {
  request.token = ++last_token_;
  waiting_.emplace(request.token, std::move(reply));
  step(std::move(request));
}

wire::ListGroupsResponse Groups::list(const wire::ListGroupsRequest& request, int16_t version, int32_t partition) {
  // A shard lists what is committed, so it responds at once.
  const auto listed = std::make_shared<wire::ListGroupsResponse>();
  listed->error_code = static_cast<int16_t>(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  handle({.version = version, .body = request, .only_partition = partition},
         [listed](const group::ApiResponseBody& response) { *listed = std::get<wire::ListGroupsResponse>(response); });
  return std::move(*listed);
}

void Groups::step(group::CoordinatorInput input) {
  coordinator_->step(context_.now(), std::move(input));
  settle();
}

void Groups::on_event(runtime::Event event) { coordinator_->step(context_.now(), std::move(event)); }

void Groups::perform(const group::ShareStateChange& change) {
  const auto result = std::make_shared<group::ShareStateChange>(change);
  const auto missing = std::make_shared<size_t>(0);
  for (auto& [topic, partitions] : result->topics) {
    for (auto& [index, partition] : partitions) {
      ++*missing;
      const auto done = [this, result, missing, &failure = partition.failure](const Result<share::State>& state) {
        if (!state) failure = state.error();
        if (--*missing == 0) step(std::move(*result));
      };
      if (change.deletes) persister_.remove({change.group, TopicId{topic}, index}, done);
      else
        persister_.initialize({change.group, TopicId{topic}, index}, change.state_epoch, partition.start_offset, done);
    }
  }
}

void Groups::perform(const group::Move& move) {
  if (move.step == group::Move::Step::DONE) {
    return logging::group_coordinator.info(
        "moved group {} from {}-{}, where an earlier release kept it, to partition {}", move.stray->group.id(),
        store::offsets_topic, move.stray->from, move.stray->to);
  }
  hand_over(peers_, move, [this, result = move](ErrorCode error) mutable {
    // After about three seconds, then every ten minutes.
    if (error != ErrorCode::NONE && result.failures % 120 == 10) {
      logging::group_coordinator.warn(
          "the offsets of group {} wait to be moved to {}-{} ({}): its leader has to run this release, "
          "and the group's consumers have to be stopped",
          result.stray->group.id(), store::offsets_topic, result.stray->to, error_name(error));
    }
    result.error = error;
    step(std::move(result));
  });
}

void Groups::log_notes() {
  for (group::Note& note : coordinator_->take_notes()) {
    if (const auto& change = note.change) {
      logging::record_audit_event(
          {.principal = change->principal,
           .address = change->host,
           .message = fmt::format("{} (group {})", change->text, group::log_word(change->group)),
           .resource_type = "Group",
           .resource = change->group,
           .is_in_node_log = true,
           .is_frequent = note.is_frequent});
    }
    if (note.is_frequent) note.text = frequent_notes_.admit(context_.now().monotonic, std::move(note.text));
    if (!note.text.empty()) logging::group_coordinator.write(logging::Level::info, note.text);
  }
}

bool Groups::perform_actions() {
  log_notes();
  auto actions = coordinator_->take_actions();
  for (auto& action : actions) {
    if (const auto* records = std::get_if<runtime::AppendTo>(&action)) {
      append(*records);
      continue;
    }
    if (const auto* change = std::get_if<group::ShareStateChange>(&action)) {
      perform(*change);
      continue;
    }
    if (const auto* move = std::get_if<group::Move>(&action)) {
      perform(*move);
      continue;
    }
    auto& api_reply = std::get<group::ApiReply>(action);
    if (auto waiting = waiting_.extract(api_reply.token)) waiting.mapped()(api_reply.response);
  }
  return !actions.empty();
}

}  // namespace castellan::coordinator
