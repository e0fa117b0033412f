// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/fetch/idle_partitions.h"

#include "broker/fetch/shared_fetch_sessions.h"
#include "broker/observability/metrics.h"
#include "broker/processor.h"
#include "common/base/planted_fault.h"
#include "metadata/authorizer/authorizer.h"
#include "replica/manager/replica_manager.h"

namespace castellan::broker {

class IdlePartitions::Watch final : public partition::IdleWatch {
 public:
  Watch(std::shared_ptr<IdlePartitions> session, partition::FetchKey key, Partition& partition,
        std::shared_ptr<partition::RepeatedFetch> repeated)
      : session(std::move(session)),
        repeated(std::move(repeated)),
        key_(std::move(key)),
        metrics_(partition.topic_metrics()) {
    change.start(partition.waiting, this->repeated ? store::Sees::log_end : store::Sees::committed);
  }
  Watch(const Watch&) = delete;
  ~Watch() override {
    count_requests();
    if (repeated) repeated->end();
  }

  void count_requests() {
    const uint64_t requests = session->requests_;
    metrics_->add(store::TopicMetrics::fetch_requests, requests - std::exchange(counted_requests_, requests));
  }

  const std::shared_ptr<IdlePartitions> session;
  const std::shared_ptr<partition::RepeatedFetch> repeated;  // null for a consumer

 private:
  const partition::FetchKey key_;
  const std::shared_ptr<store::TopicMetrics> metrics_;
  uint64_t counted_requests_ = session->requests_;

 public:
  // It is the last member, so it stops before the others are destroyed.
  store::ChangeWatch change{[this] { session->on_change(key_); }};
};

IdlePartitions::IdlePartitions(FetchLimits limits, const Request& request, uint64_t authorizer_generation)
    : limits_(std::move(limits)),
      principal_(request.principal()),
      host_(request.client_host()),
      authorizer_generation_(authorizer_generation) {}

bool IdlePartitions::has_same_terms(const FetchLimits& limits, const Request& request,
                                    uint64_t authorizer_generation) const {
  const auto rules = [](const FetchLimits& of) {
    return std::tie(of.version, of.replica_id, of.replica_epoch, of.read_committed, of.rack, of.listener);
  };
  return rules(limits) == rules(limits_) && authorizer_generation == authorizer_generation_ &&
         request.principal() == principal_ && request.client_host() == host_;
}

IdlePartitions* IdlePartitions::begin_request(Processor& processor, const Request& request,
                                              partition::FetchContext& context, const FetchLimits& limits) {
  if (context.kind != partition::FetchContext::Kind::INCREMENTAL) return nullptr;
  const uint64_t generation = processor.has_authorizer() ? processor.authorizer().generation() : 0;
  const auto current = [&] { return static_cast<IdlePartitions*>(context.watch.get()); };
  if (!current() || !current()->has_same_terms(limits, request, generation))
    processor.broker().fetch_sessions()->set_watch(context,
                                                   std::make_shared<IdlePartitions>(limits, request, generation));
  IdlePartitions* idle = current();
  if (!idle) return nullptr;
  ++idle->requests_;
  processor.broker().metrics().count_idle_fetches(context.idle_partitions);
  if (context.is_follower) idle->time_->set({processor.context().clock.monotonic(), limits.max_wait});
  return idle;
}

partition::IdleWatches IdlePartitions::watch(Processor& processor, const partition::FetchContext& context,
                                             std::span<const FetchTarget> targets, const FetchLimits& limits,
                                             std::span<const partition::FetchResult> told) {
  partition::IdleWatches watches;
  for (size_t i = 0; i < targets.size(); ++i) {
    if (!targets[i].partition || told[i].must_be_told()) continue;
    const auto partition = processor.partitions().lock(targets[i].partition);
    if (!has_no_news(*partition, targets[i], limits, told[i]) && !planted(Fault::idle_despite_change)) continue;
    std::shared_ptr<partition::RepeatedFetch> repeated;
    if (limits.replica_id >= 0) {
      repeated = std::make_shared<partition::RepeatedFetch>(time_);
      if (!partition->state().begin_idle(follower_fetch_of(targets[i], limits), repeated)) continue;
    }
    watches.resize(targets.size());
    watches[i] =
        std::make_unique<Watch>(shared_from_this(), context.partitions[i].key, *partition, std::move(repeated));
  }
  return watches;
}

void IdlePartitions::on_change(const partition::FetchKey& key) {
  {
    const std::lock_guard lock(mutex_);
    changed_.reserve(partition::usual_changes);
    changed_.push_back(key);
  }
  waiting.pass_on();
}

bool IdlePartitions::has_changed() const {
  const std::lock_guard lock(mutex_);
  return !changed_.empty();
}

std::vector<partition::FetchKey> IdlePartitions::take_changed() {
  const std::lock_guard lock(mutex_);
  return std::exchange(changed_, {});
}

void IdlePartitions::count_requests(Broker& broker) {
  broker.fetch_sessions()->for_each_idle(
      [](const auto&, const auto&, partition::IdleWatch& idle) { static_cast<Watch&>(idle).count_requests(); });
}

std::string IdlePartitions::find_lost_change(Broker& broker) {
  std::string found;
  broker.fetch_sessions()->for_each_idle([&](const partition::FetchPartition& asked, const partition::FetchResult& told,
                                             partition::IdleWatch& idle) {
    const Watch& watch = static_cast<Watch&>(idle);
    if (!watch.change.is_watching()) return;
    const FetchLimits& limits = watch.session->limits_;
    std::vector<FetchTarget> targets;
    add_targets(broker.processor(0), {.uses_topic_ids = asked.key.topic.empty(), .partitions = {asked}}, targets);
    const FetchTarget& target = targets.front();
    const Partition* partition = target.partition ? broker.partitions().table().find(target.partition.id()) : nullptr;
    if (!partition && broker.applying()) return;  // the image lacks its name, and it is about to be removed
    const auto* follower = partition ? partition->state().follower(NodeId{limits.replica_id}) : nullptr;
    const bool is_counted = !watch.repeated || (follower && follower->repeated == watch.repeated);
    if (partition && is_counted && has_no_news(*partition, target, limits, told)) return;
    found = fmt::format("{}-{} is idle at offset {} in the session of replica {}, but has changed", target.topic,
                        target.index, target.offset, limits.replica_id);
  });
  return found;
}

}  // namespace castellan::broker
