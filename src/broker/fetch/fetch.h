// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reading partitions for one Fetch: what is there now, in order, within the request's limits. A partition's
// records are a range of its segment's file, or a copy if they are few.
//
// Plain functions; any reactor. Each partition is locked while it is read.

#pragma once

#include <string>
#include <vector>

#include "common/base/ids.h"
#include "system/io/cached_reads.h"
#include "metadata/authorizer/rights.h"
#include "replica/manager/partitions/partition_access.h"
#include "replica/state/fetch_session.h"
#include "protocol/wire/messages/fetch_response.h"

namespace castellan::broker {

class FetchMemory;
class Processor;

// One partition that a fetch asks for.
struct FetchTarget {
  std::string topic;   // empty: the id names no topic, and never did
  TopicId topic_id;
  int32_t index = 0;
  int64_t offset = 0;
  int32_t max_bytes = 0;
  int32_t leader_epoch = -1;
  int32_t last_fetched_epoch = -1;
  int64_t log_start = -1;  // of a follower
  bool denied = false;
  // By locate, and good until the loop turns to something else.
  store::SharedPartition partition;
  ErrorCode why_none = ErrorCode::NONE;
  // By read_targets.
  uint64_t changes_seen = 0;  // of the partition's waiting list
  bool is_throttled = false;  // as a leader
  bool is_at_end = false;     // it had nothing to read; a change of the partition must clear this
};

struct FetchLimits {
  int16_t version = 0;
  int32_t replica_id = -1;
  int64_t replica_epoch = -1;
  Duration max_wait{};
  std::string listener;
  std::string rack;       // of a consumer that would read from a replica nearby
  bool read_committed = false;
  bool compares = false;  // a replica reads for a repair: without a session, and without waiting
  int64_t max_bytes = 0;
  bool may_block = false;  // what is not in memory is waited for
  bool skips_cold = false;  // a partition whose records are not in memory has none
  bool without_records = false;
  bool continues_session = false;
  bool has_waited = false;  // every partition was there when the fetch came
  FetchMemory* memory = nullptr;  // none: no limit
};

struct FetchResult {
  std::vector<wire::FetchResponse::PartitionData> partitions;  // one for each target, in their order
  int64_t bytes = 0;
  bool at_once = false;  // an error, a divergence, the end of a segment: the client is not kept waiting
  bool throttled = false;  // records are held back, and nobody tells when that ends
  // Not in memory: to be warmed, and then all is to be read again (cold_reads.h). The rest of the result is worth nothing.
  std::vector<io::FileRange> cold;
};

// Appends a located target for each partition of the context that has none yet.
void add_targets(Processor& processor, const partition::FetchContext& context, std::vector<FetchTarget>& targets);

// Looks the partitions up, for the functions below.
void locate(Processor& processor, std::span<FetchTarget> targets);

// Before version 13 a request has names, and an empty one is an ordinary unknown topic.
inline bool has_unknown_id(const FetchTarget& target, const FetchLimits& limits) { return limits.version >= 13 && target.topic.empty(); }
// Sets FetchTarget::denied. Each read needs it, because a right may be lost while a fetch waits.
void check_rights(const security::Rights& rights, const FetchLimits& limits, std::span<FetchTarget> targets);

partition::FollowerFetch follower_fetch_of(const FetchTarget& target, const FetchLimits& limits);

// Another read would find no records, no error, and the offsets that the reader was told. The partition is locked.
bool has_no_news(const store::Partition& partition, const FetchTarget& target, const FetchLimits& limits, const partition::FetchResult& told);

// A follower asks for what lies behind its log: the leader notes how far it is.
void note_follower(Processor& processor, const std::vector<FetchTarget>& targets, const FetchLimits& limits);

// `earlier` has the partitions of the last read, if that found no records. A target that is still at its end keeps its entry.
FetchResult read_targets(Processor& processor, std::vector<FetchTarget>& targets, const FetchLimits& limits,
                         std::vector<wire::FetchResponse::PartitionData> earlier = {});

}  // namespace castellan::broker
