// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For fuzz targets and tests: calls to the share coordinator, and a share partition whose members acquire and
// acknowledge records and whose state goes through that coordinator (coordinator/runtime/fuzz_driver.h).

#pragma once

#include "coordinator/runtime/fuzz_driver.h"
#include "coordinator/runtime/shards.h"
#include "coordinator/share/share_partition.h"
#include "coordinator/share/state_shard.h"

namespace castellan::share {

class FuzzDriver final : public runtime::FuzzDriver {
 public:
  explicit FuzzDriver(BytesView input) : runtime::FuzzDriver(input) {
    log_is_compacted_ = false;
    configuration_.updates_per_snapshot = pick({1, 4, 500});
    configuration_.cold_snapshot_interval = configuration_.prune_interval = std::chrono::seconds(20);
    set_topic(true);
  }

 private:
  static constexpr TopicId topic{Uuid{1, 1}};

  void act() override {
    if (one_in(100)) return set_topic(one_in(2));
    if (one_in(8)) return call_at_random();
    if (!partition_) return open_partition();
    const std::string member = pick<std::string>({"a", "a", "b"});
    switch (below(8)) {
      case 0:
      case 1:
      case 2: acquire(member); break;
      case 3:
      case 4:
      case 5: acknowledge(member); break;
      case 6: partition_->release(member); break;
      default:
        partition_->expire(now_.monotonic);
        for (const DeadLetters& letters : partition_->dead_letters()) partition_->archive(letters);
        if (one_in(4) && partition_->start_offset() < INT32_MAX)
          partition_->on_log_start(partition_->start_offset() + static_cast<int64_t>(below(9)));
    }
    if (auto state = partition_->take_write()) send({Operation::write, {"g", topic, 0}, std::move(*state)}, true);
  }

  void set_topic(bool exists) {
    image::Topic described{"t", topic, {}};
    described.partitions.set(0, {});
    described.partitions.set(1, {});
    configuration_.topics.by_id.set(topic, described);
    if (exists) return;
    configuration_.topics.by_id.erase(topic);
    shards_.active(0)->on_topics_deleted(now_, {topic});
    collect(*shards_.active(0));
  }

  void call_at_random() {
    Call call{static_cast<Operation>(below(5)),
              {mostly(std::string("g")), topic, mostly(static_cast<int32_t>(below(2)))}};
    call.state = {mostly(0), mostly(leader_epoch_), mostly(static_cast<int64_t>(below(20))), mostly(0), {}};
    for (size_t i = below(4); i > 0; --i) {
      const auto first = static_cast<int64_t>(below(30));
      call.state.state_batches.push_back({mostly(first), mostly(first + static_cast<int64_t>(below(9))),
                                          static_cast<DeliveryState>(mostly(static_cast<int8_t>(below(5)))),
                                          mostly(static_cast<int16_t>(below(4)))});
    }
    send(call, false);
  }

  void open_partition() {
    if (own_call_) return;
    if (one_in(3)) send({Operation::initialize, {"g", topic, 0}, {.state_epoch = ++state_epoch_}}, false);
    send({Operation::read, {"g", topic, 0}, {.leader_epoch = ++leader_epoch_}}, true);
  }

  void acquire(const std::string& member) {
    const auto next = partition_->next_offset();
    if (!next || *next > INT32_MAX) return;  // the log has no records so far out
    std::vector<LogBatch> batches;
    for (int64_t first = *next / 4 * 4, count = 1 + static_cast<int64_t>(below(4)); count > 0; first += 4, --count) {
      if (!one_in(10)) batches.push_back({first, first + 3, one_in(10)});
    }
    const Demand demand{member, std::max(mostly(7), 1), std::max(mostly(5), 1), one_in(2)};
    if (batches.empty()) return;
    for (const Acquired& range : partition_->acquire(now_.monotonic, demand, batches)) acquired_[member] = range;
  }

  void acknowledge(const std::string& member) {
    const Acquired range = acquired_[member];
    std::vector<int8_t> types(one_in(2) ? 1 : static_cast<size_t>(std::min<int64_t>(range.size(), 16)));
    for (int8_t& type : types) type = static_cast<int8_t>(below(5));
    std::vector<Acknowledgement> acknowledgements;
    if (!add_acknowledgements(mostly(range.first_offset), mostly(range.last_offset), types, true, acknowledgements))
      return;
    if (partition_->acknowledge(now_.monotonic, member, acknowledgements)) ++counts["acknowledgements"];
  }

  void send(const Call& call, bool is_own) {
    const runtime::Token token = new_token();
    if (is_own) own_call_ = token;
    shards_.active(0)->call(now_, token, call);
    collect(*shards_.active(0));
  }

  void on_own_response(Result<State> state) {
    own_call_.reset();
    if (partition_) {
      partition_->on_written(state.has_value());
      if (!state && state.error().code != ErrorCode::COORDINATOR_NOT_AVAILABLE) partition_.reset();
    } else if (state) {
      state->start_offset = std::max<int64_t>(state->start_offset, 0);
      state->leader_epoch = leader_epoch_;
      partition_.emplace(*state, Settings{.lock_duration = std::chrono::seconds(5),
                                          .delivery_limit = 2,
                                          .locks_max = pick({10, 2000}),
                                          .dead_letter_topic = pick<std::string>({"", "dead"})});
    }
  }

  void collect(StateShard& shard) {
    for (auto& action : shard.take_actions()) {
      if (auto* append = std::get_if<runtime::Append>(&action)) on_append(std::move(*append));
      auto* response = std::get_if<StateShard::Response>(&action);
      if (!response) continue;
      on_response(response->token);
      if (response->token == own_call_) on_own_response(std::move(response->state));
    }
  }

  void on_event(runtime::Event event) override {
    shards_.step(
        now_, event, [this](const runtime::BecameLeader&) { return std::make_unique<StateShard>(configuration_); },
        [this](int32_t /*partition*/, StateShard& shard) { collect(shard); });
  }
  runtime::Loadable& loading_shard() override { return *shards_.loading(0); }
  MonotonicTime next_deadline() const override { return shards_.next_deadline(); }

  StateShard::Configuration configuration_;
  runtime::Shards<StateShard> shards_;
  std::optional<SharePartition> partition_;
  std::optional<runtime::Token> own_call_;  // the share partition's read or write
  std::map<std::string, Acquired> acquired_;
  int32_t state_epoch_ = 0;
  int32_t leader_epoch_ = 0;
};

}  // namespace castellan::share
