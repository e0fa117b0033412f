// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/replica_manager.h"

#include "common/base/check.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/image_applier.h"
#include "replica/manager/lifecycle/log_opener.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/replica_updates.h"
#include "replica/manager/lifecycle/resignations.h"

namespace castellan::store {

ReplicaManager::ReplicaManager(Context& context, ReplicaListener& listener, size_t reactors)
    : context_(context),
      listener_(listener),
      completions_(context.loop, context.workers),
      has_several_reactors_(reactors > 1),
      logs_(context, [this](auto& directory, const Error& error) { fail_directory(directory, error); }),
      flusher_(context, *this, listener),
      journal_pacer_(context, *this),
      synced_topics_(context, *this),
      table_(context.loop, has_several_reactors_),
      resignations_(std::make_unique<Resignations>(context, *this)),
      opener_(std::make_unique<LogOpener>(context, *this)),
      reopener_(std::make_unique<LogReopener>(context, *this, listener, [this] { applier_->resume(); })),
      updates_(std::make_unique<ReplicaUpdates>(context, *this, listener, table_, due_)),
      applier_(std::make_unique<ImageApplier>(context, *this, *updates_)) {}

ReplicaManager::~ReplicaManager() = default;

void ReplicaManager::on_image(const ImagePtr& before, ImagePtr after, std::function<void()> done) {
  if (!before) reactor_0_ = std::this_thread::get_id();
  check_reactor_0();
  applier_->apply(before, std::move(after), std::move(done));
}

void ReplicaManager::stop() {
  reopener_->recovery().stop();
  flusher_.stop();
  journal_pacer_.stop();
  logs_.journals().stop();
}

void ReplicaManager::post(const Partition& partition, std::function<void(Partition&)> work) {
  context_.loop.post([this, id = partition.id(), work = std::move(work)] {
    if (auto* same = hosted(id); same && !same->offline()) work(*same);
  });
}

Partition* ReplicaManager::find_by_log_id(const LogId& log) {
  auto* partition = hosted(log.partition);
  return partition && !partition->offline() && partition->log_id().number == log.number ? partition : nullptr;
}

Partition* LogScope::find() const { return completions_.is_stopped() ? nullptr : partitions_.find_by_log_id(log_); }

ReplicaManager::Found ReplicaManager::find(TopicId topic, int32_t index) {
  if (auto* partition = hosted({topic, index})) return {partition, ErrorCode::NONE};
  return {nullptr, why_not_hosted(context_.image(), topic, index)};
}

ReplicaManager::Found ReplicaManager::find(std::string_view topic, int32_t index) {
  const auto* known = context_.image().topics.by_name(topic);
  if (!known) return {nullptr, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION};
  return find(known->id, index);
}

log::LogConfig ReplicaManager::log_config_of(const Partition& partition) const {
  return log_config(partition.config(), context_.server().values.integer("producer.id.expiration.ms"));
}

void ReplicaManager::on_settings_changed() {
  for (const auto& [id, partition] : all()) updates_->apply_config(*partition);
  make_room_if_full();
}

void ReplicaManager::start_leader_epoch(Partition& partition) {
  auto* log = partition.log();
  if (!log || !partition.leads()) return;
  if (const auto latest = log->leader_epochs().latest(); latest && latest->epoch >= partition.leader_epoch()) return;
  if (auto started = log->epoch_file().assign(partition.leader_epoch(), log->log_end_offset()); !started)
    on_storage_error(partition, started.error());
}

Result<void> ReplicaManager::seal(Partition& partition) {
  if (partition.replica().is_sealed()) return {};
  check_claimed(partition);
  TRY_VOID(logs_.seal_folder(partition));
  partition.step(Replica::Sealed{});
  return {};
}

// --- what its parts do

bool ReplicaManager::take_eligible_in_error() { return opener_->take_eligible_in_error(); }

bool ReplicaManager::has_pending_assignments() const { return resignations_->has_pending_reports(); }

void ReplicaManager::update_resignation(Partition& partition) { resignations_->update(partition); }

// --- rules

void ReplicaManager::check_reactor_0() const {
  const std::thread::id owner = reactor_0_.load(std::memory_order_relaxed);
  CHECK(owner == std::this_thread::get_id() || owner == std::thread::id(), "this thread is not reactor 0");
}

void ReplicaManager::check_locked(const Partition& partition) const {
  CHECK(!has_several_reactors_ || partition.mutex.is_held(), "{} is not locked", partition.name());
}

// The simulator runs all reactors on one thread, so there only the lock shows which one this is.
void ReplicaManager::check_claimed(const Partition& partition) const {
  check_reactor_0();
  check_locked(partition);
  CHECK(!partition.mutex.held_elsewhere(), "{} is locked by another reactor than 0", partition.name());
}

void ReplicaManager::check_invariants(const Partition& partition) {
  const Replica::Phase phase = partition.replica().phase();
  CHECK(table_.find(partition.id()) == &partition, "{} is not in the table", partition.name());
  CHECK(phase != Replica::Phase::opening, "{} is neither opened nor refused", partition.name());
  CHECK(phase != Replica::Phase::removed, "{} is removed, but in the table", partition.name());
  CHECK(phase != Replica::Phase::reopening || partition.reopening(), "nothing reopens {}", partition.name());
  if (phase != Replica::Phase::serving) return;
  CHECK(!partition.reopening(), "{} serves while it is being reopened", partition.name());
  const auto* directory = directories().by_path(partition.directory());
  CHECK(directory && directory->online(), "{} serves from a directory that is offline", partition.name());
}

}  // namespace castellan::store
