// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A group coordinator initializes and resets a share partition, and its leaders read it and write their progress.
// Any request can arrive again: at once, after later ones, or after a restart. Its sender is refused only if it has a
// successor, and the share coordinator keeps all progress that it has acknowledged since the last reset.

#include "common/base/prng.h"
#include "coordinator/runtime/test_findings.h"
#include "coordinator/share/state_shard.h"

namespace castellan::share {
namespace repeated_requests_test {

class Course {
 public:
  Course(uint64_t seed, runtime::Findings& findings) : prng_(seed), findings_(findings) {
    image::Topic topic;
    topic.partitions.set(0, image::Partition{});
    configuration_.topics.by_id.set(key_.topic, topic);
    configuration_.updates_per_snapshot = static_cast<int32_t>(prng_.between(1, 6));
    restart();
    reset();
  }

  void run() {
    for (int i = 0; i < 200 && !findings_.has_failed(); ++i) {
      if (prng_.chance(0.05)) restart();
      else if (prng_.chance(0.05)) pass(std::chrono::minutes(4));
      else if (prng_.chance(0.03)) reset();
      else if (prng_.chance(0.05)) elect_leader();
      else if (prng_.chance(0.4)) repeat();
      else write_progress();
      check_state();
    }
  }

 private:
  void reset() {
    expected_ = {.state_epoch = expected_.state_epoch + 1,
                 .leader_epoch = expected_.leader_epoch,
                 .start_offset = prng_.between(-1, 5)};
    send_until_acknowledged({Operation::initialize, key_, expected_});
  }

  void elect_leader() {
    ++expected_.leader_epoch;
    send_until_acknowledged({Operation::read, key_, {.leader_epoch = expected_.leader_epoch}});
  }

  void write_progress() {
    State update = expected_;
    update.start_offset = expected_.start_offset = std::max<int64_t>(expected_.start_offset, 0) + prng_.between(0, 2);
    const int64_t offset = update.start_offset + prng_.between(1, 8);
    update.state_batches = {{offset, offset, DeliveryState::acknowledged, 1}};
    expected_.state_batches = combine(expected_.state_batches, update.state_batches, expected_.start_offset);
    send_until_acknowledged({Operation::write, key_, std::move(update)});
  }

  void repeat() {
    const Call& call = sent_[sent_.size() - 1 - prng_.below(std::min<size_t>(sent_.size(), 20))];
    findings_.count(call.operation == Operation::initialize ? "late initializations" : "late requests of leaders");
    std::ignore = perform(call, false);
  }

  void send_until_acknowledged(const Call& call) {
    sent_.push_back(call);
    for (;;) {
      const auto result = perform(call, prng_.chance(0.1));
      if (!result && result.error().code != ErrorCode::COORDINATOR_NOT_AVAILABLE)
        return findings_.fail(fmt::format("a current request gets {}", error_name(result.error().code)));
      if (result && prng_.chance(0.7)) return;
      findings_.count("lost responses");
      if (prng_.chance(0.2)) restart();
    }
  }

  void check_state() {
    const State state = perform({Operation::read_summary, key_, {}}, false).value();
    if (state.state_epoch != expected_.state_epoch || state.start_offset != expected_.start_offset ||
        state.state_batches != expected_.state_batches)
      findings_.fail("the progress of a share partition is taken back");
  }

  Result<State> perform(const Call& call, bool append_fails) {
    shard_->call(now_, 1, call);
    return serve_log(append_fails).value();
  }

  // Returns the response, if there is one.
  std::optional<Result<State>> serve_log(bool append_fails) {
    std::optional<Result<State>> result;
    for (auto actions = shard_->take_actions(); !actions.empty(); actions = shard_->take_actions()) {
      for (const auto& action : actions) {
        if (const auto* response = std::get_if<StateShard::Response>(&action)) result = response->state;
        const auto* append = std::get_if<runtime::Append>(&action);
        if (!append) continue;
        const Result<int64_t> offset = std::ssize(log_);
        if (!append_fails) log_.append_range(append->records);
        shard_->step(now_,
                     runtime::Appended{append->id, append_fails ? fail(ErrorCode::NOT_ENOUGH_REPLICAS, "") : offset});
        shard_->step(now_, runtime::CommittedUpTo{std::ssize(log_)});
      }
    }
    return result;
  }

  void pass(std::chrono::milliseconds time) {
    now_ = {now_.monotonic + time, now_.wall + time};
    shard_->step(now_, runtime::Tick{});
    serve_log(false);
  }

  void restart() {
    findings_.count("restarts");
    shard_.emplace(configuration_);
    for (const auto& record : log_) ASSERT_TRUE(shard_->load({.key = record.key, .value = record.value}, now_.wall));
    shard_->finish_loading(now_);
  }

  Prng prng_;
  runtime::Findings& findings_;
  Key key_{"g", TopicId{Uuid{7, 7}}, 0};
  StateShard::Configuration configuration_;
  std::optional<StateShard> shard_;
  Now now_;
  std::vector<runtime::Record> log_;
  std::vector<Call> sent_;
  State expected_;
};

TEST(SeededShareState, ARepeatedRequestIsHarmless) {
  runtime::Findings::of_seeds(100, [](uint64_t seed, runtime::Findings& findings) {
    Course(seed, findings).run();
  }).expect_none_after({"lost responses", "late initializations", "late requests of leaders", "restarts"});
}

}  // namespace repeated_requests_test
}  // namespace castellan::share
