// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/group_member.h"

#include "protocol/wire/messages/offset_commit_request.h"
#include "protocol/wire/messages/offset_commit_response.h"
#include "protocol/wire/messages/offset_fetch_request.h"
#include "protocol/wire/messages/offset_fetch_response.h"

namespace castellan::sim::cluster {

bool GroupMember::note(ErrorCode error) {
  if (error == ErrorCode::NONE) return true;
  last_error_ = error;
  heartbeats_ = 0;
  return false;
}

void GroupMember::commit_offset(const std::string& member_id, int32_t epoch,
                                const std::optional<std::string>& instance_id, std::function<void()> done) {
  if (clients_.finishing || number_ > 2) return done();
  wire::OffsetCommitRequest request{.group_id = group_,
                                    .generation_id_or_member_epoch = epoch,
                                    .member_id = member_id,
                                    .group_instance_id = instance_id};
  request.topics.push_back({.name = offset_topic(), .partitions = {{offset_partition(), ++last_offset_}}});
  committing_ = true;
  clients_.send<wire::OffsetCommitResponse>(connection_, clients_.coordinator_of(group_), request, 9,
                                            [this, done = std::move(done)](const wire::OffsetCommitResponse* response) {
                                              committing_ = false;
                                              if (response && response->topics.at(0).partitions.at(0).error_code == 0) {
                                                acknowledged_offset_ = last_offset_;
                                                clients_.count(Feature::offset_commits);
                                                failed_offsets_.clear();
                                              } else {
                                                (response ? failed_offsets_ : late_offsets_).insert(last_offset_);
                                              }
                                              done();
                                            });
}

void GroupMember::check_offset() {
  checking_ = last_offset_ > 0;
  if (!checking_) return;
  wire::OffsetFetchRequest request{.group_id = group_};
  request.topics.emplace().push_back({.name = offset_topic(), .partition_indexes = {offset_partition()}});
  clients_.send<wire::OffsetFetchResponse>(
      connection_, clients_.coordinator_of(group_), request, 7, [this](const wire::OffsetFetchResponse* response) {
        if (!note(error_of(response)) || !note(error_of(&response->topics.at(0).partitions.at(0))))
          return clients_.after(50, 100, [this] { check_offset(); });
        checking_ = false;
        const int64_t offset = response->topics[0].partitions[0].committed_offset;
        if (offset == acknowledged_offset_ || failed_offsets_.contains(offset) || late_offsets_.contains(offset))
          return;
        clients_.environment.report.violate("committed offsets", "{} has committed offset {}, and the group has {}",
                                            text(), acknowledged_offset_, offset);
      });
}

}  // namespace castellan::sim::cluster
