// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A correct producer runs transactions, while requests and responses are lost and the coordinator changes. A request
// is repeated at once, after other events, or at a new coordinator. The producer may not fail, its epoch may not go
// back, and each transaction ends as the producer was told.

#include "common/base/prng.h"
#include "coordinator/runtime/test_findings.h"
#include "coordinator/transaction/shard.h"

namespace castellan::transaction {
namespace repeated_requests_test {

using enum ErrorCode;

struct Coordinator {
  Shard shard;
  std::optional<runtime::Append> append;
  std::vector<MarkersWritten> markers;
};

class Course {
 public:
  Course(uint64_t seed, runtime::Findings& findings) : prng_(seed), findings_(findings) {
    configuration_.level = version_ == 0 && prng_.chance(0.5) ? 1 : 2;
    if (prng_.chance(0.4)) log_.push_back(record_of({"id", Transaction{.producer = {0, INT16_MAX - 5}}}, 2));
    committed_ = log_.size();
    elect();
  }

  void run() {
    for (int i = 0; i < 600 && !findings_.has_failed(); ++i) {
      if (prng_.chance(0.03)) elect();
      else if (prng_.chance(0.05)) pass(std::chrono::milliseconds(prng_.chance(0.1) ? 40'000 : 100));
      else if (!late_.empty() && prng_.chance(0.05)) deliver_late();
      else if (prng_.chance(0.5)) work();
      else if (!token_) send();
      else if (prng_.chance(0.1)) token_.reset();
    }
  }

 private:
  Command next_command() {
    if (producer_.id < 0) return Init{two_phase_timeout_ms};  // no timeout fences it
    if (added_.empty() && prng_.chance(0.3)) return Init{two_phase_timeout_ms, producer_};
    if (!added_.empty() && prng_.chance(0.6)) return End{producer_, prng_.chance(0.6), version_};
    return Add{producer_, {{"t", ++last_partition_}}, version_};
  }

  void send() {
    if (!command_) command_ = next_command();
    // Only the epoch tells a late request from a new one, and before version 2 a transaction has none of its own.
    const auto* init = std::get_if<Init>(&*command_);
    if ((init ? init->expected.has_value() : version_ > 0) && prng_.chance(0.2)) late_.push_back(*command_);
    const bool adds_itself = std::holds_alternative<Add>(*command_) && version_ == 0;
    // A coordinator writes nothing for an id that it does not know, so it cannot notice that it is replaced.
    const bool is_misled = former_ && former_->shard.committed("id") && !adds_itself && prng_.chance(0.3);
    if (is_misled) findings_.count("requests to a former coordinator");
    token_ = ++last_token_;
    step(is_misled ? *former_ : *current_, Request{*token_, "id", *command_});
  }

  void deliver_late() {
    findings_.count("late requests");
    const auto late = late_.begin() + static_cast<ptrdiff_t>(prng_.below(late_.size()));
    Command command = std::move(*late);
    late_.erase(late);
    step(*current_, Request{++last_token_, "id", std::move(command)});
  }

  void on_reply(const Reply& reply) {
    if (reply.token != token_) return;
    token_.reset();
    if (prng_.chance(0.3)) return findings_.count("lost responses");
    const ErrorCode error = reply.outcome.error;
    if (error == CONCURRENT_TRANSACTIONS || error == COORDINATOR_NOT_AVAILABLE || error == NOT_COORDINATOR) return;
    constexpr std::array names{"InitProducerId", "AddPartitionsToTxn", "a verification", "EndTxn"};
    if (error != NONE) return findings_.fail(fmt::format("{} gets {}", names.at(command_->index()), error_name(error)));
    const Command done = *std::exchange(command_, std::nullopt);
    if (const auto* add = std::get_if<Add>(&done)) added_.insert_range(add->partitions);
    if (const auto* end = std::get_if<End>(&done)) check_decision(end->commit);
    const Producer next = reply.outcome.producer;
    if (next.id < 0) return;
    if (std::tie(next.id, next.epoch) <= std::tie(producer_.id, producer_.epoch)) findings_.fail("an epoch is reused");
    if (producer_.id >= 0 && next.id != producer_.id) findings_.count("new producer ids");
    producer_ = next;
  }

  // Each transaction has partitions of its own, by which its decision is found in the committed log.
  void check_decision(bool commit) {
    findings_.count("transactions");
    const TopicPartitions partitions = std::exchange(added_, {});
    for (size_t i = committed_; i-- > 0;) {
      const auto stored = entry_of({.key = log_[i].key, .value = log_[i].value}).value()->transaction;
      if (stored && stored->is_prepared() && stored->partitions == partitions && stored->commits() == commit) return;
    }
    findings_.fail("a transaction does not end as its producer was told");
  }

  void work() {
    if (former_ && prng_.chance(0.05)) former_.reset();
    Coordinator& coordinator = *current_;
    if (const auto append = std::exchange(coordinator.append, std::nullopt)) {
      if (prng_.chance(0.1)) return step(coordinator, runtime::Appended{append->id, fail(NOT_ENOUGH_REPLICAS, "")});
      const int64_t base_offset = std::ssize(log_);
      log_.append_range(append->records);
      step(coordinator, runtime::Appended{append->id, base_offset});
    }
    if (prng_.chance(0.7)) commit();
    if (coordinator.markers.empty() || prng_.chance(0.5)) return;
    MarkersWritten written = std::move(coordinator.markers.back());
    coordinator.markers.pop_back();
    step(coordinator, std::move(written));
  }

  void commit() {
    committed_ = log_.size();
    step(*current_, runtime::CommittedUpTo{std::ssize(log_)});
  }

  // The former coordinator has not heard of its successor. It still serves, but none of its appends is committed.
  void elect() {
    findings_.count("elections");
    former_ = std::move(current_);
    log_.resize(committed_ + prng_.below(log_.size() - committed_ + 1));
    current_ = std::make_unique<Coordinator>(Shard(configuration_, ++coordinator_epoch_));
    for (const auto& record : log_) ASSERT_TRUE(current_->shard.load({.key = record.key, .value = record.value}, {}));
    current_->shard.finish_loading(now_);
    commit();
  }

  void pass(std::chrono::milliseconds time) {
    now_ = {now_.monotonic + time, now_.wall + time};
    step(*current_, runtime::Tick{});
    if (former_) step(*former_, runtime::Tick{});
  }

  void step(Coordinator& coordinator, Input input) {
    coordinator.shard.step(now_, std::move(input));
    for (Action& action : coordinator.shard.take_actions()) {
      if (const auto* reply = std::get_if<Reply>(&action)) on_reply(*reply);
      if (auto* append = std::get_if<runtime::Append>(&action)) coordinator.append = std::move(*append);
      if (const auto* sent = std::get_if<SendMarkers>(&action))
        for (const TopicPartition& partition : sent->partitions) coordinator.markers.push_back({"id", {partition}});
      if (auto* needs = std::get_if<NeedsProducerId>(&action)) {
        needs->request.unused_producer_id = ++last_producer_id_;
        step(coordinator, std::move(needs->request));
      }
    }
  }

  Prng prng_;
  runtime::Findings& findings_;
  int8_t version_ = prng_.chance(0.5) ? version_with_epoch_bump : 0;
  Configuration configuration_;
  Now now_{{1}, {1}};
  std::vector<runtime::Record> log_;
  size_t committed_ = 0;
  std::unique_ptr<Coordinator> current_;
  std::unique_ptr<Coordinator> former_;
  int32_t coordinator_epoch_ = 0;
  int64_t last_producer_id_ = 0;

  Producer producer_;
  TopicPartitions added_;  // to the open transaction
  int32_t last_partition_ = 0;
  std::optional<Command> command_;  // repeated until it has succeeded
  std::optional<runtime::Token> token_;
  runtime::Token last_token_ = 0;
  std::vector<Command> late_;  // copies that are still on their way
};

TEST(SeededProducer, ARepeatedRequestIsHarmless) {
  runtime::Findings::of_seeds(300, [](uint64_t seed, runtime::Findings& findings) { Course(seed, findings).run(); })
      .expect_none_after({"transactions", "lost responses", "late requests", "elections", "new producer ids",
                          "requests to a former coordinator"});
}

}  // namespace repeated_requests_test
}  // namespace castellan::transaction
