// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/testing/test_storage_workload.h"

#include "broker/testing/test_failing_broker.h"
#include "broker/testing/test_log_model.h"
#include "broker/testing/test_requests.h"
#include "common/base/prng.h"
#include "protocol/wire/messages/delete_records_request.h"
#include "protocol/wire/messages/delete_records_response.h"
#include "replica/manager/moves/directory_moves.h"

namespace castellan::broker {

namespace {

using std::chrono::milliseconds;

constexpr int workload_steps = 24;
constexpr int workload_keys = 3;

class StorageWorkload {
 public:
  StorageWorkload(uint64_t seed, Injection injection) : prng_(seed), node_(injection), injection_(injection) {
    // The seeds take turns, so that a few of them have every kind of log.
    long_segment_ = seed % 4 == 0;
    model_.compacted = seed % 4 == 1;
    model_.has_retention = seed % 4 == 2;
    settings_ = {{"index.interval.bytes", "0"},
                 {"internal.segment.bytes", long_segment_ ? "1000000" : "300"},
                 {"file.delete.delay.ms", "500"},
                 {"min.cleanable.dirty.ratio", "0"},
                 {"cleanup.policy", model_.compacted ? "compact" : "delete"}};
    if (model_.has_retention) settings_["retention.bytes"] = "500";
    if (seed % 4 == 3) settings_["flush.messages"] = "1";
  }

  WorkloadOutcome run(Ending ending) {
    node_.create_topic(settings_);
    // Until an index has almost a block of entries to write.
    for (int i = 0; i < (long_segment_ ? 341 : 3); ++i) send(false);
    node_.arm();
    for (int i = 0; i < workload_steps; ++i) step();
    if (stays_uncommitted_) return {node_.operations(), "records stay uncommitted after one failure"};
    const size_t operations = node_.operations();
    std::string violation = check_while_failing(ending);
    if (violation.empty()) violation = check_recovery();
    if (violation.empty()) violation = check_after(ending);
    return {operations, violation};
  }

 private:
  void step() {
    uint64_t choice = prng_.below(24);
    // Each of the last steps undoes much of what went before, so half of the seeds go without it.
    if (choice >= 19 && (left_out_ >> std::min<uint64_t>(choice - 19, 3) & 1) != 0) choice = prng_.below(19);
    if (choice < 7) send(false);
    else if (choice < 10) send(true);
    else if (choice < 13) end_transaction();
    else if (choice < 16) idle();
    else if (choice < 18) node_.begin_leader_epoch();
    else if (choice < 19) delete_records();
    else if (choice < 20) node_.move();
    else if (choice < 21) create_again();
    else restart(choice < 22 ? Ending::clean_shutdown : Ending::kill);
  }

  void idle() {
    // As flush.ms does it.
    if (prng_.below(2) == 0 && !node_.partition().offline())
      node_.test().broker->partitions().flusher().flush(node_.partition());
    for (const int time : {1100, 200, 200}) node_.pass(milliseconds(time));
    const auto* log = node_.partition().log();
    stays_uncommitted_ |= !injection_.persistent && log && log->high_watermark() < log->log_end_offset();
  }

  bool send(bool transactional, std::string key = {}) {
    if (key.empty()) key = std::to_string(prng_.below(workload_keys));
    const std::string value = fmt::format("value {}", ++values_);
    if (transactional && open_producer_ < 0) open_producer_ = ++last_producer_;
    const int64_t producer = transactional ? open_producer_ : -1;
    record::BatchOptions options;
    if (transactional)
      options = {.producer_id = producer, .producer_epoch = 0, .base_sequence = 0, .transactional = true};
    record::BatchBuilder builder(options);
    builder.append(node_.test().clock.wall().milliseconds + values_, as_bytes(key), as_bytes(value));
    Bytes batch = builder.finish();
    const auto offset = transactional ? node_.append(batch) : node_.produce(batch);
    model_.records[value] = {key, offset, producer};
    return offset.has_value();
  }

  void end_transaction() {
    const bool commit = prng_.below(3) == 0;
    if (open_producer_ < 0) return;
    model_.commits[open_producer_] = commit;
    node_.append_marker(std::exchange(open_producer_, -1), commit);
  }

  void delete_records() {
    if (model_.compacted || node_.partition().offline()) return;
    const int64_t offset = node_.partition().high_watermark() / 2;
    model_.may_start_at = std::max(model_.may_start_at, offset);
    wire::DeleteRecordsRequest request;
    request.timeout_ms = 1000;
    request.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .offset = offset}}});
    const auto response = TestBroker::read<wire::DeleteRecordsResponse>(*node_.call(request, 2));
    if (response.topics.at(0).partitions.at(0).error_code == 0) model_.must_start_at = offset;
  }

  void create_again() {
    node_.delete_topic();
    node_.create_topic(settings_);
    model_ = {.compacted = model_.compacted, .has_retention = model_.has_retention};
    open_producer_ = -1;
    synced_ = 0;
  }

  void restart(Ending ending) {
    if (!node_.partition().offline()) synced_ = node_.partition().log()->recovery_point();
    // With flush.messages=1 a produce is acknowledged only when it is on disk.
    const bool all_flushed = settings_.contains("flush.messages");
    if (node_.has_failed()) model_.must_start_at = 0;  // without space a log start is stored later
    node_.stop(ending);
    if ((node_.take_sync_failed() && injection_.error == EIO) || ending == Ending::power_failure) {
      model_.may_have_lost(all_flushed ? INT64_MAX : synced_);
      // An empty log starts where its files show that it ended.
      model_.has_retention |= synced_ <= model_.may_start_at && !all_flushed;
    }
    node_.start();
  }

  // A disk that stays full can be freed, and the broker does not try so often that it does nothing else.
  std::string check_while_failing(Ending ending) {
    for (int i = 0; i < 3; ++i) node_.pass(milliseconds(1100));
    if (node_.spins()) return "it repeats a failing operation without a pause";
    if (!injection_.persistent || injection_.error != ENOSPC || ending != Ending::kill) return {};
    node_.fail_only_writes();
    if (model_.has_retention && settings_.contains("retention.bytes")) {
      node_.set_topic_config("retention.bytes", "0");
      for (int i = 0; i < 4; ++i) node_.pass(milliseconds(1100));
      const auto* log = node_.partition().log();
      if (log && log->segments().count() > 1 && log->segments().list()[1].base_offset <= log->high_watermark())
        return "retention does not free a full disk";
      return {};
    }
    node_.delete_topic();
    node_.pass(milliseconds(1100));
    if (!node_.folders().empty()) return "deleting the topic does not free a full disk: " + node_.folders().front();
    node_.create_topic(settings_);
    model_ = {.compacted = model_.compacted, .has_retention = model_.has_retention};
    open_producer_ = -1;
    synced_ = 0;
    return {};
  }

  std::string check_recovery() {
    node_.disarm();
    if (node_.has_offline_directory()) {
      if (injection_.error != EIO) return "a log directory is offline for a lack of space or descriptors";
      restart(Ending::kill);
    }
    for (int i = 0; i < 16; ++i) node_.pass(milliseconds(2100));
    if (node_.partition().offline()) return "it stays offline: " + node_.partition().offline_reason();
    if (node_.partition().high_watermark() < node_.partition().log()->log_end_offset())
      return "records stay uncommitted";
    end_transaction();
    if (auto violation = compare(); !violation.empty()) return violation;
    if (injection_.error != EIO && node_.folders().size() != 1) return "the files of a deleted topic stay";
    // In the same place the next record must not be taken for an earlier one.
    for (int i = 0; i < (model_.compacted ? 7 : 1); ++i) {
      if (!send(false, fmt::format("last {}", std::max(i, 1)))) return "it accepts no records";
    }
    for (int i = 0; i < 2; ++i) node_.pass(milliseconds(1100));
    if (!model_.compacted) return {};
    const auto served = node_.read_committed();
    const bool compacted = served && std::ranges::count(*served, "last 1", &LogModel::Served::key) == 1;
    return compacted ? "" : "it is not compacted";
  }

  std::string check_after(Ending ending) {
    restart(ending);
    if (node_.partition().offline()) return "after a restart it is offline: " + node_.partition().offline_reason();
    const std::string violation = compare();
    return violation.empty() ? "" : "after a restart " + violation;
  }

  std::string compare() {
    // As their coordinator does, until each has its marker.
    for (const auto& [producer, commit] : model_.commits) {
      const auto* state = node_.partition().log()->producers().find(producer);
      if (state && state->current_transaction_first_offset >= 0) node_.append_marker(producer, commit);
    }
    const auto served = node_.read_committed();
    if (!served) return served.error().message;
    if (const auto damage = node_.partition().damage(); !damage.empty()) return damage.front().text();
    return model_.compare(node_.partition().log()->log_start_offset(), *served);
  }

  Prng prng_;
  const uint64_t left_out_ = prng_.next();
  FailingBroker node_;
  Injection injection_;
  LogModel model_;
  config::ConfigMap settings_;
  bool long_segment_ = false;
  bool stays_uncommitted_ = false;
  int values_ = 0;
  int64_t open_producer_ = -1;
  int64_t last_producer_ = 0;
  int64_t synced_ = 0;
};

}  // namespace

WorkloadOutcome run_storage_workload(uint64_t seed, Injection injection, Ending ending) {
  return StorageWorkload(seed, injection).run(ending);
}

}  // namespace castellan::broker
