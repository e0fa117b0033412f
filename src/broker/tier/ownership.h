// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Knows whether this cluster may change the bucket (doc/internals/protocols/bucket-ownership.md).
//
// A *check* collects the evidence that ownership_rule.h asks for, and carries its decision out. An error of the store
// leaves the standing as it is, but no object is removed without a successful check just before.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/metadata_position.h"
#include "broker/tier/ownership_rule.h"
#include "broker/tier/services.h"
#include "remote/objects/store_client.h"

namespace castellan::tier {

using ownership::Standing;

class Ownership final : public objects::Writer::Guard {
 public:
  Ownership(Services& services, objects::StoreClient& client, std::string cluster_id)
      : services_(services), context_(services.context), client_(client), cluster_id_(std::move(cluster_id)) {}

  std::function<void()> on_changed;
  // The first image must have this broker's registration.
  void on_image();

  Standing standing() const { return standing_; }
  bool is_owner() const { return standing_ == Standing::owner; }
  // Returns why this broker is no owner.
  Block obstacle() const;
  // Its retention waits, so that the operator can change the settings before the take-over.
  bool is_second_cluster() const {
    return standing_ == Standing::replaced || (!is_owner() && objects::is_restored_owner_id(id_));
  }
  // Returns the owner id, or zero while __remote_log_metadata does not exist.
  TopicId id() const { return id_; }
  const Uuid& lineage() const { return lineage_; }

  Uuid on_upload() override;
  void confirm_removal(io::Done<> done) override;

 private:
  using Lookup = ownership::Lookup;
  using Field = Lookup ownership::Evidence::*;

  struct Check {
    ownership::Evidence evidence;
    objects::Owner object;             // the one that is present
    std::string object_prefix;         // where it is
    std::vector<SegmentPtr> segments;  // the samples, the newest one last
    std::vector<std::string> folders;  // of the leaders to list
    std::optional<Error> denial;       // of a sample
    Error last_error;                  // It explains the last result that was not `present`.
  };

  // The catalog keeps each owned offset, so these are rarer than renewals.
  static constexpr std::chrono::milliseconds record_interval = std::chrono::minutes(10);

  // Returns the time within which a running owner renews its object. That shows a copy of its disks to be one.
  std::chrono::milliseconds renewal_period() const;
  // Returns the age of the object at which this broker advances the position.
  std::chrono::milliseconds refresh_interval() const;
  bool may_have_writer(const objects::Owner& object);
  void check();
  void begin_check(bool has_claimed);
  void advance();
  void take(ownership::Accept step);
  void take(ownership::Observe step);
  void take(ownership::Suspend step);
  void take(ownership::Claim proof);
  void take(ownership::Refuse refusal);
  void take(ownership::Wait reason);
  void write(const std::function<void()>& then);
  void record_owned_offset();
  // Returns the owned offset that this broker has read from the catalog, or -1.
  int64_t recorded_offset() const;
  void fail_removals(const std::string& message);
  void end_removals(const Result<void>& result);
  void set_standing(Standing standing);
  void end_check(Duration pause);
  TopicId catalog_id() const;
  std::string metadata_folder() const;
  Duration task_interval() const { return context_.server().milliseconds("remote.log.manager.task.interval.ms"); }

  // --- ownership_lookups.cc: each of these adds one result to the evidence, and calls advance()
  void take(ownership::Question question);
  void set(Field field, Lookup result);
  void set(Field field, const Error& error);
  void read_object(Field field, const std::string& prefix, TopicId owner);
  void read_described_object();
  void compare_position(MonotonicTime began);
  void sample_catalog();
  void find_segment(std::string_view suffix);
  void find_later_upload(std::vector<SegmentPtr> samples);
  void sample_leaders();
  void list_leaders();
  std::string prefix_of(const catalog::RemoteSegment& segment) const;
  static int64_t recent_until(const objects::Owner& object);

  Services& services_;
  store::Context& context_;
  objects::StoreClient& client_;
  const std::string cluster_id_;
  TopicId id_;  // Invariant: it does not change during a check.
  Standing standing_ = Standing::unknown;
  ownership::Wait last_wait_ = ownership::Wait::store;
  Uuid lineage_;
  std::optional<int64_t> first_offset_;        // of this process's first image
  std::optional<int64_t> written_ms_;          // of the last object that this process has written
  objects::MetadataPosition compared_;         // This broker has last searched for this position, or written it.
  PositionOrigin origin_{};                    // of that position
  std::optional<MonotonicTime> confirmed_at_;  // Invariant: it is set exactly for an owner.
  // It is set if this process began without a catalog, and names the first one. Nothing was uploaded before that one.
  std::optional<TopicId> new_catalog_;
  std::optional<Check> check_;
  bool is_recording_ = false;  // The record of an owned offset is in flight.
  std::optional<Deadlines::Id> next_check_;
  std::vector<io::Done<>> removals_;       // They wait for a check.
  bool is_observing_ = false;              // From the step Observe until Accept.
  std::vector<io::Done<>> held_removals_;  // They wait for a check that ends in another step than Observe.
  std::pair<int64_t, MonotonicTime> last_seen_write_{-1, {}};  // the object's time, and since when it has had that
  MonotonicTime next_record_{INT64_MIN};
};

}  // namespace castellan::tier
