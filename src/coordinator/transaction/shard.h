// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The transaction coordinator of one partition of __transaction_state: a state machine on the runtime. Commands,
// written markers, ticks and what became of the log go in; records, responses and markers to send come out, in order.
//
// Markers leave when the record that decides is committed. A producer's next transaction, which comes while they are
// in progress, waits here for a moment: it would only be asked to retry, and clients pause before they do.
//
// Pure; one thread. Errors go to the client in the response.

#pragma once

#include <map>

#include "coordinator/runtime/change_index.h"
#include "coordinator/runtime/timers.h"
#include "coordinator/runtime/writes.h"
#include "coordinator/transaction/rules.h"

namespace castellan::transaction {

struct Configuration {
  int16_t level = 2;  // the level of the feature transaction.version
  std::chrono::milliseconds timeout_check_interval{10'000};
  std::chrono::milliseconds expiry_check_interval{3'600'000};
  std::chrono::milliseconds id_expiration{604'800'000};
  std::chrono::milliseconds commit_timeout{30'000};
};

// Nobody waits for the response.
inline constexpr runtime::Token no_token = 0;

struct Request {
  runtime::Token token = no_token;
  std::string id;
  Command command;
  std::optional<int64_t> unused_producer_id;
};
// All their in-sync replicas have them, or the partitions are no more.
struct MarkersWritten {
  std::string id;
  TopicPartitions partitions;
};
using Input = std::variant<Request, MarkersWritten, runtime::Appended, runtime::CommittedUpTo, runtime::Tick>;

struct Reply {
  runtime::Token token = no_token;
  Outcome outcome;
};
// Until each is written, or this shard is gone.
struct SendMarkers {
  std::string id;
  Producer producer;
  runtime::Marker marker;
  TopicPartitions partitions;
};
// Step with the request again, and an unused_producer_id in it.
struct NeedsProducerId {
  Request request;
};
// For the operator: a transaction is aborted because its time is over.
struct TimedOut {
  std::string id;
};
using Action = std::variant<runtime::Append, Reply, SendMarkers, NeedsProducerId, TimedOut>;

class Shard : public runtime::Loadable {
 public:
  // So long a request waits for the transaction before it, and a failed completion for its next attempt.
  static constexpr std::chrono::milliseconds retry_interval{100};

  // `configuration` outlives the shard, and may change between steps.
  Shard(const Configuration& configuration, int32_t coordinator_epoch)
      : configuration_(configuration), coordinator_epoch_(coordinator_epoch) {}

  Result<void> load(const runtime::LoadedRecord& record, WallTime now) override;
  // All that was loaded must be committed: prepared transactions go on.
  void finish_loading(Now now);
  void step(Now now, Input input);
  std::vector<Action> take_actions() { return std::exchange(actions_, {}); }
  MonotonicTime next_deadline() const { return std::min(timers_.next_deadline(), writes_.next_deadline()); }
  void resign();

  int32_t coordinator_epoch() const { return coordinator_epoch_; }
  // With what is not committed yet.
  const std::map<std::string, Transaction>& transactions() const { return transactions_; }
  // Null when the id is not known. Good until the next step.
  const Transaction* committed(const std::string& id) const;

 private:
  struct Prepared {
    std::string id;
  };
  using Completion = std::variant<Reply, Prepared>;
  enum class Timer : uint8_t { TIMEOUTS, EXPIRY, WAITING, COMPLETION };

  void on(Request& request) { serve(request, true); }
  void on(const MarkersWritten& written);
  void on(const runtime::Appended& appended);
  void on(const runtime::CommittedUpTo& committed) { writes_.on_committed(committed.offset); }
  void on(const runtime::Tick&) {}

  Transaction* find(const std::string& id);
  void serve(Request& request, bool may_wait);
  void serve_waiting(const std::string& id);
  // The previous state.
  Entry put(Entry entry);
  void write(Entry entry);
  void settle();
  void send_markers(const std::string& id);
  void complete(const std::string& id);
  void schedule_check(Timer check, std::chrono::milliseconds interval);
  void abort_overdue();
  void forget_expired();

  const Configuration& configuration_;
  int32_t coordinator_epoch_;
  Now now_;
  std::map<std::string, Transaction> transactions_;
  std::map<std::string, std::vector<Request>> waiting_;  // for the markers of the transaction before
  runtime::Writes<Entry, Completion> writes_;
  mutable runtime::ChangeIndex<std::string, Entry> uncommitted_;
  runtime::Timers<std::pair<Timer, std::string>> timers_;
  std::vector<Action> actions_;
};

}  // namespace castellan::transaction
