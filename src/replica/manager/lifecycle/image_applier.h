// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Applies one metadata image at a time. It runs the steps of the image's plan in slices, and requests are served
// between two slices.
//
//            apply                 a step has begun a wait
//    idle  --------->  running  --------------------------->  waiting
//          <---------           <---------------------------
//          last step              resume, if the wait is over
//
// Owner: ReplicaManager. Reactor 0. No step fails: an error takes a replica or a directory offline.

#pragma once

#include "replica/manager/lifecycle/image_plan.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

class ImageApplier {
 public:
  ImageApplier(Context& context, ReplicaManager& partitions, ReplicaUpdates& updates)
      : context_(context), partitions_(partitions), logs_(partitions.logs()), updates_(updates) {}

  // The applier must be idle. `before` is null for the first image. `done` may apply the next one.
  void apply(const ImagePtr& before, ImagePtr after, std::function<void()> done);
  // A wait may be over. The call is harmless in any state.
  void resume();
  // Drops the remaining steps, and does not call `done`.
  void cancel();

 private:
  enum class State : uint8_t { idle, running, waiting };

  struct NoWait {};
  struct RecoveriesWait {};
  struct PurgeWait {
    std::shared_ptr<size_t> writes_left;
    MonotonicTime deadline;
  };
  struct WorkerWait {
    std::shared_ptr<const Reopening> reopening;
  };
  using Wait = std::variant<NoWait, RecoveriesWait, PurgeWait, WorkerWait>;

  std::vector<image_step::InspectFolder> folders() const;
  bool must_wait() const;
  void run_slice();
  void run(const image_step::InspectFolder& step);
  void run(const image_step::Update& step);
  void run(const image_step::AwaitRecoveries& step);
  void run(const image_step::FinishStart& step);
  void run(const image_step::Remove& step);
  void run(const image_step::PurgeCheckpoints& step);
  void run(const image_step::ReviewFollowers& step);
  void run(const image_step::ReportDirectories& step);
  void run(const image_step::Reconfigure& step);

  Context& context_;
  ReplicaManager& partitions_;
  LogManager& logs_;
  ReplicaUpdates& updates_;
  State state_ = State::idle;  // Invariant: while it is idle, the members below are empty.
  ImagePtr image_;             // The steps point into it.
  ImagePlan steps_;
  Wait wait_;  // It holds up the next step. Invariant: the last step begins none.
  std::function<void()> done_;
};

}  // namespace castellan::store
