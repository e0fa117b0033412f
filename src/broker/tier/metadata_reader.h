// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Reads all partitions of __remote_log_metadata as a consumer does, with one waiting Fetch for each leader.
//
// A partition's end is always requested with ListOffsets. A new leader's Fetch response may have an outdated high
// watermark, and ListOffsets fails until it is current (KIP-207).
//
// Owner: MetadataTopic. Reactor 0.

#pragma once

#include <map>
#include <optional>

#include "broker/tier/metadata_leaders.h"
#include "common/base/bytes.h"

namespace castellan::coordinator {
class Peers;
}
namespace castellan::record {
class BatchView;
struct Record;
}  // namespace castellan::record
namespace castellan::wire {
struct FetchResponse;
struct ListOffsetsResponse;
}  // namespace castellan::wire

namespace castellan::tier {

class MetadataReader {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // A record with an error is logged and skipped.
    // `is_replayed` means that the listener has had it before a rewind.
    virtual Result<void> on_record(const record::Record& record, bool is_replayed) = 0;
    virtual void on_loaded(int32_t index) = 0;
    // The records of that partition, or of all partitions, are void. They are read again from the start.
    virtual void on_lost(std::optional<int32_t> index) = 0;
    // It follows the calls above, before any waiter's callback. Only this one may call the reader.
    virtual void after_records() = 0;
  };

  // These bound the work of one turn of the loop.
  static constexpr int32_t max_fetch_bytes = 256 << 10;
  static constexpr int max_records_per_turn = 2000;

  MetadataReader(store::Context& context, coordinator::Peers& peers, MetadataLeaders& leaders, Listener& listener)
      : context_(context), peers_(peers), leaders_(leaders), listener_(listener) {}

  void on_new_topic();
  // Sends the requests that are due, in a later turn of the loop.
  void schedule();
  // Calls `done` when the metadata partition of `partition` has been read up to `end`, or to its present end.
  void await(const TopicIdPartition& partition, std::optional<int64_t> end, std::function<void()> done);
  // Reads that metadata partition again from its start. Its waiters wait for the replay too.
  void rewind(int32_t index);

 private:
  struct Waiter {
    TopicIdPartition partition;
    uint64_t number = 0;
    std::optional<int64_t> end;
    std::function<void()> done;  // The waiter for the first load has none.
  };
  struct Cursor {
    int64_t position = 0;
    int32_t last_epoch = -1;
    int64_t replay_end = 0;  // These two are the position and the epoch before a rewind.
    int32_t replay_epoch = -1;
    bool is_out_of_range = false;  // The partition's start must be requested.
    std::vector<Waiter> waiters;
  };
  // The leader epochs of the partitions in a request, by index.
  using Epochs = std::map<int32_t, int32_t>;
  struct Source {
    MetadataRequests fetches, offset_requests;
    Epochs fetching;          // in the latest Fetch; empty once it has ended
    uint64_t last_fetch = 0;  // Responses to earlier ones are ignored.
  };
  struct OffsetQuery {
    uint64_t generation = 0;
    uint64_t last_waiter = 0;  // The response is too old for later waiters.
    Epochs ends, starts;
  };

  Cursor& cursor(int32_t index) { return cursors_[static_cast<size_t>(index)]; }
  bool is_current(NodeId broker, const Epochs& asked, int32_t index) const;
  void advance();
  void complete_waiters();
  void read_again(int32_t index);
  void request_offsets(NodeId broker, Source& source, const Epochs& led);
  Result<void> on_offsets(NodeId broker, const OffsetQuery& query, const wire::ListOffsetsResponse& response);
  void on_start_offset(int32_t index, int64_t start);

  // --- metadata_reader_fetch.cc
  void fetch(NodeId broker, Source& source, Epochs led);
  Result<void> on_fetched(NodeId broker, const Epochs& asked, const wire::FetchResponse& response);
  Result<void> read_batches(int32_t index, BytesView batches, int& records_left);
  Result<void> read_records(int32_t index, const record::BatchView& batch, int& records_left);

  store::Context& context_;
  coordinator::Peers& peers_;
  MetadataLeaders& leaders_;
  Listener& listener_;
  std::vector<Cursor> cursors_;
  std::vector<Waiter> without_topic_;
  std::map<NodeId, Source> sources_;  // Callbacks refer to them, so none is removed.
  uint64_t last_waiter_ = 0;
  bool is_scheduled_ = false;
};

}  // namespace castellan::tier
