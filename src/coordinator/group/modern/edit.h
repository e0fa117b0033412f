// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One request's work on one group: a copy of the group, and the records that have changed it. The shard takes both, or
// after an error drops both, so that a request may fail at any point.
//
//   Edit edit({configuration, metadata, now}, group);
//   edit.set_profile(id, profile);      // a record, and edit.group() has it
//
// Lives within one step of its shard. References into the group are good until the next change. Pure.

#pragma once

#include "coordinator/group/metadata.h"
#include "coordinator/group/modern/records.h"

namespace castellan::group {

struct Surroundings {
  const Configuration& configuration;
  const Metadata& metadata;
  Now now;
};

class Edit : public Surroundings {
 public:
  Edit(const Surroundings& surroundings, ModernGroup group) : Surroundings(surroundings), group_(std::move(group)) {}

  const ModernGroup& group() const { return group_; }
  ModernGroup::Soft& soft() { return group_.soft; }
  const ProtocolSettings& protocol() const { return configuration.of(group_.type); }
  int64_t setting(const Setting& which) const { return metadata.setting(group_.id, which); }

  // One record each.
  void write(GroupPart part, const std::string& name, std::optional<Bytes> value) {
    const auto applied = replay(group_, part, name, value ? std::optional<BytesView>(*value) : std::nullopt);
    CHECK(applied.has_value(), "{}", applied.error().message);
    records_.push_back({key_of(group_, part, name), std::move(value)});
  }
  void set_header(const GroupHeader& header) { write(GroupPart::HEADER, "", header_value(group_, header)); }
  void set_profile(const std::string& id, const MemberMetadata& profile) {
    write(GroupPart::PROFILE, id, profile_value(group_, profile));
  }
  void set_target(const std::string& id, const Assignment& target) {
    write(GroupPart::TARGET, id, target_value(group_, target));
  }
  void set_progress(const std::string& id, const CurrentAssignment& progress) {
    write(GroupPart::PROGRESS, id, progress_value(group_, progress));
  }
  // The targets are those of the group's epoch.
  void set_assigned(int64_t timestamp) {
    write(GroupPart::ASSIGNMENT_EPOCH, "", assignment_epoch_value(group_.header.epoch, timestamp));
  }
  // With an epoch one higher than it says.
  void next_epoch(GroupHeader header) {
    ++header.epoch;
    set_header(header);
  }

  // For the log: why this edit removes members.
  std::string removal;

  std::vector<runtime::Record> take_records() { return std::move(records_); }
  ModernGroup take_group() { return std::move(group_); }

 private:
  ModernGroup group_;
  std::vector<runtime::Record> records_;
};

}  // namespace castellan::group
