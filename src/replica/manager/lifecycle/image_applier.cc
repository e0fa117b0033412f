// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/lifecycle/image_applier.h"

#include "common/base/check.h"
#include "replica/manager/context.h"
#include "replica/manager/lifecycle/log_opener.h"
#include "replica/manager/lifecycle/log_reopener.h"
#include "replica/manager/lifecycle/replica_updates.h"
#include "replica/manager/lifecycle/resignations.h"

namespace castellan::store {

namespace {

// Requests have their turn after a slice of this length.
constexpr std::chrono::milliseconds max_turn_time{10};
// All other changes of the metadata wait meanwhile.
constexpr std::chrono::milliseconds max_purge_wait{300};
// A start hands so many logs to the workers at a time. Each takes memory while it waits.
constexpr size_t max_pending_opens = 1000;

}  // namespace

void ImageApplier::apply(const ImagePtr& before, ImagePtr after, std::function<void()> done) {
  CHECK(state_ == State::idle, "the previous image is still being applied");
  image_ = std::move(after);
  done_ = std::move(done);
  steps_ = before ? plan_changes(context_.node_id, *before, *image_) : plan_start(context_.node_id, *image_, folders());
  run_slice();
}

void ImageApplier::resume() {
  if (state_ == State::waiting && !must_wait()) run_slice();
}

void ImageApplier::cancel() {
  state_ = State::idle;
  steps_.clear();
  wait_ = NoWait{};
  image_ = nullptr;
  done_ = nullptr;
}

std::vector<image_step::InspectFolder> ImageApplier::folders() const {
  std::vector<image_step::InspectFolder> found;
  for (const auto& directory : logs_.directories().all()) {
    if (!directory->online()) continue;
    for (const auto& folder : directory->state->folders()) found.push_back({directory->path, folder});
  }
  return found;
}

bool ImageApplier::must_wait() const {
  if (const auto* purge = std::get_if<PurgeWait>(&wait_))
    return *purge->writes_left > 0 && context_.now().monotonic < purge->deadline;
  if (const auto* worker = std::get_if<WorkerWait>(&wait_)) return worker->reopening->running;
  const size_t opens = partitions_.reopener().recovery().running();
  if (std::holds_alternative<RecoveriesWait>(wait_)) return opens > 0;
  // After a wait it goes on with half of them, and not with one at a time.
  return !partitions_.opener().has_started() && opens >= max_pending_opens / (state_ == State::waiting ? 2 : 1);
}

void ImageApplier::run_slice() {
  state_ = State::running;
  const MonotonicTime until = context_.now().monotonic + max_turn_time;
  while (!steps_.empty()) {
    if (must_wait()) {
      state_ = State::waiting;
      return logs_.sync_renamed();
    }
    wait_ = NoWait{};
    const image_step::Step next = std::move(steps_.front());
    steps_.pop_front();
    std::visit([this](const auto& step) { run(step); }, next);
    if (!steps_.empty() && context_.now().monotonic >= until) {
      logs_.sync_renamed();
      return context_.loop.post([this] {
        if (state_ == State::running) run_slice();
      });
    }
  }
  CHECK(std::holds_alternative<NoWait>(wait_));
  logs_.sync_renamed();
  logs_.strays().examine();
  state_ = State::idle;
  image_ = nullptr;
  std::exchange(done_, nullptr)();
}

void ImageApplier::run(const image_step::InspectFolder& step) { logs_.look_at_folder(step.directory, step.folder); }

void ImageApplier::run(const image_step::Update& step) {
  updates_.update(*step.topic, step.index, *step.metadata, step.is_old);
}

void ImageApplier::run(const image_step::AwaitRecoveries& /*step*/) { wait_ = RecoveriesWait{}; }

void ImageApplier::run(const image_step::FinishStart& /*step*/) {
  partitions_.opener().finish_start();
  partitions_.journal_pacer().start();
  if (context_.write_behind) partitions_.start_write_behind();
}

void ImageApplier::run(const image_step::Remove& step) {
  const Partition* partition = partitions_.hosted(step.id);
  if (!partition || !partition->reopening() || !partition->reopening()->running) return updates_.remove(step.id);
  // A worker is in its folder, whose name a new topic may take.
  partition->reopening()->cancelled = true;
  wait_ = WorkerWait{partition->reopening()};
  steps_.emplace_front(step);
}

// Without this wait, the first append to each new partition would wait for the purge.
void ImageApplier::run(const image_step::PurgeCheckpoints& step) {
  const auto writes_left = std::make_shared<size_t>(0);
  *writes_left = logs_.purge(step.names, [this, writes_left](const Result<void>& /*stored*/) {
    --*writes_left;
    resume();
  });
  if (*writes_left == 0) return;
  const MonotonicTime deadline = context_.now().monotonic + max_purge_wait;
  wait_ = PurgeWait{writes_left, deadline};
  context_.deadlines.add(deadline, [this] { resume(); });
}

void ImageApplier::run(const image_step::ReviewFollowers& /*step*/) { updates_.on_brokers_changed(); }

void ImageApplier::run(const image_step::ReportDirectories& /*step*/) { partitions_.resignations().report_all(); }

void ImageApplier::run(const image_step::Reconfigure& step) {
  for (const image::Topic* topic : step.topics) {
    for (const auto& [index, metadata] : topic->partitions) {
      if (auto* partition = partitions_.hosted({topic->id, index})) updates_.apply_config(*partition);
    }
  }
  partitions_.make_room_if_full();  // An operator may have shortened a retention, and no producer need be trying.
}

}  // namespace castellan::store
