// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides whether this cluster may change the bucket (doc/internals/protocols/bucket-ownership.md).
//
// A *check* reads the owner object, and compares it with the metadata log. It writes the object if that is absent or
// old. An error of the store leaves the standing as it is, but no object is removed without a check just before.
// The catalog records the result of the comparison for brokers whose metadata log begins too late.
//
// Owner: RemoteLogManager. Reactor 0.

#pragma once

#include "broker/tier/metadata_position.h"
#include "broker/tier/services.h"
#include "remote/objects/store_client.h"

namespace castellan::tier {

enum class Standing : uint8_t {
  unknown,    // No check has succeeded yet.
  owner,      // Only this one allows changes.
  misplaced,  // The store has no current owner object, and its segments are not those of the catalog.
  restored,   // The cluster was restored from the bucket, and has not taken it over.
  replaced,   // Another cluster has taken over, or has continued this cluster's metadata log.
};

class Ownership final : public objects::Writer::Guard {
 public:
  Ownership(Services& services, objects::StoreClient& client, std::string cluster_id)
      : services_(services), context_(services.context), client_(client), cluster_id_(std::move(cluster_id)) {}

  std::function<void()> on_changed;
  // The first image must have this broker's registration.
  void on_image();

  Standing standing() const { return standing_; }
  bool is_owner() const { return standing_ == Standing::owner; }
  // Its retention waits, so that the operator can change the settings before the take-over.
  bool is_second_cluster() const {
    return standing_ == Standing::replaced || (!is_owner() && objects::is_restored_owner_id(id_));
  }
  // It is zero while __remote_log_metadata does not exist.
  TopicId id() const { return id_; }
  const Uuid& lineage() const { return lineage_; }

  Uuid on_upload() override;
  void confirm_removal(io::Done<> done) override;

 private:
  using Step = std::function<void()>;
  // A copy of running disks is recognised once the position has advanced.
  static constexpr std::chrono::milliseconds refresh_interval = std::chrono::minutes(10);

  void check();
  void on_read(const Result<objects::Owner>& owner);
  // It ends the check unless this cluster has written that object.
  void compare(const objects::Owner& owner, MonotonicTime began, const Step& if_own);
  void accept(const objects::Owner& owner);
  void write(const Step& then);
  void refuse(Standing standing, const std::string& reason);
  void refuse_foreign(const objects::Owner& owner);
  void postpone(const Error& error);
  void set_standing(Standing standing);
  void end_check(Duration pause);
  TopicId catalog_id() const;
  std::string metadata_folder() const;
  Duration task_interval() const { return context_.server().milliseconds("remote.log.manager.task.interval.ms"); }

  // --- ownership_claim.cc: the steps of a check that has found no owner object, or an old one
  void compare_earlier_owner();
  // The catalog's newest segments, the newest one last. It fails while there is none, and the catalog is not loaded.
  Result<std::vector<SegmentPtr>> newest_segments() const;
  std::string prefix_of(const catalog::RemoteSegment& segment) const;
  void sample_catalog();
  void sample_later_segments(const objects::Owner& owner);
  void sample_leaders();
  // These two end the check if the store has none of them.
  void find_any(std::vector<SegmentPtr> segments, std::string_view suffix, const Step& if_found);
  void list_any(std::vector<std::string> folders);
  void refuse_misplaced(std::string_view missing);
  void claim_without_tiered_topic();
  // A cluster that writes no owner object may still use the store. Its later uploads are the only sign of it.
  void claim_unless_continued();
  void look_for_later_uploads(std::vector<SegmentPtr> samples);
  void claim();

  Services& services_;
  store::Context& context_;
  objects::StoreClient& client_;
  const std::string cluster_id_;
  TopicId id_;  // Invariant: it does not change during a check.
  Standing standing_ = Standing::unknown;
  Uuid lineage_;
  std::optional<int64_t> first_offset_;        // of this process's first image
  objects::MetadataPosition compared_;         // This broker has last searched for this position, or written it.
  PositionOrigin origin_{};                    // of that position
  std::optional<MonotonicTime> confirmed_at_;  // Invariant: it is set exactly for an owner.
  // It is set if this process began without a catalog, and names the first one. Nothing was uploaded before that one.
  std::optional<TopicId> new_catalog_;
  bool is_checking_ = false;
  std::optional<Deadlines::Id> next_check_;
  std::vector<io::Done<>> removals_;  // They wait for a check.
};

}  // namespace castellan::tier
