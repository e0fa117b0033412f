// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One attempt to upload a replica's first pending segment.
//
//   describing -> reading_snapshot -> announcing -> queued -> writing -> finishing -> ended
//                                     (STARTED)                          (FINISHED)
//
// Each stage but `finishing` can fail or be cancelled. That one is repeated until its outcome is known, because a
// replica may delete its local copy as soon as the record is committed.
//
// A *trial* writes the objects of an attempt that has failed before, and publishes nothing. It shows whether the store
// accepts this very segment again. It never finishes, because a late write of the failed attempt could still arrive.
//
// Owner: Uploads, and the pending callback. Reactor 0.

#pragma once

#include "broker/tier/services.h"

namespace castellan::tier {

class SegmentUpload : public std::enable_shared_from_this<SegmentUpload> {
 public:
  enum class Stage : uint8_t { describing, reading_snapshot, announcing, queued, writing, finishing, ended };
  enum class Outcome : uint8_t { not_due, cancelled, failed, deleted, trial_passed, finished };

  struct Options {
    int64_t overdue_from = -1;   // Segments that begin at or below it are due whatever the copy lag is.
    bool skips_uploaded = true;  // It begins at the first pending offset, not at the base offset.
    SegmentPtr failed_attempt;   // This upload is a trial if it has the same offsets.
  };
  struct Failure {
    Stall reason{};
    Error error;
  };
  // It is called after each change of the stage, possibly inside start().
  using Listener = std::function<void(const SegmentUpload&)>;

  SegmentUpload(Services& services, Slots& transfers, const Partition& partition, Options options, Listener listener);

  void start();
  void cancel() { *cancelled_ = true; }

  Stage stage() const { return stage_; }
  const catalog::RemoteSegment& segment() const { return segment_; }
  // These two describe an upload that has ended. The second applies to Outcome::failed.
  Outcome outcome() const { return outcome_; }
  const Failure& failure() const { return failure_; }

 private:
  // It is null once the upload is cancelled, or its log or its offsets are gone.
  Partition* partition() const;
  bool is_trial() const { return options_.failed_attempt && options_.failed_attempt->id == segment_.id; }
  // Returns false if no segment is due.
  Result<bool> describe(Partition& replica);
  void read_snapshot(const Result<bool>& is_due);
  void announce(Result<log::SnapshotTask::Snapshot> snapshot);
  void queue(const Result<void>& announced);
  void write();
  void on_written(Result<std::optional<Bytes>> custom_metadata);
  void finish();
  void on_finished(const Result<void>& published);
  void repeat_overlapping();
  bool is_deleted() const;
  void end_as_deleted();
  void end_with_error(const Error& error);
  void end(Outcome outcome);
  void enter(Stage stage);

  Services& services_;
  Slots& transfers_;
  const LogScope scope_;
  const Options options_;
  const Listener listener_;
  const std::shared_ptr<std::atomic<bool>> cancelled_ = std::make_shared<std::atomic<bool>>(false);
  catalog::RemoteSegment segment_;
  objects::SegmentSource source_;
  Stage stage_ = Stage::describing;
  Outcome outcome_ = Outcome::not_due;
  Failure failure_;
};

}  // namespace castellan::tier
