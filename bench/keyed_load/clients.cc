// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "clients.h"

#include <array>
#include <cmath>

namespace castellan::keyed_load {

Clients::Clients(const Options& options)
    : options_(options), topic_(find_topic(options.port, options.topic)), random_(options.seed) {
  const Group group = find_group(topic_, "bench-keyed");
  for (uint32_t i = 0; i < options.producers; ++i) producers_.emplace_back(i, options, topic_, poller_, ledger_);
  for (size_t i = 0; i < options.consumers; ++i) consumers_.emplace_back(i, options, topic_, group, poller_, ledger_);
  for (Producer& producer : producers_) {
    for (size_t partition = 0; partition < topic_.partitions.size(); ++partition)
      producer.offer(partition, Clock::now());
  }
  drain();
}

bool Clients::run_at_rate() {
  const auto warm_up = static_cast<uint64_t>(options_.warm_up_seconds * options_.rate);
  const auto measured = static_cast<uint64_t>(std::ceil(options_.seconds * options_.rate));
  const auto max_backlog = static_cast<uint64_t>(max_backlog_seconds * options_.rate);
  ledger_.latencies.reserve(measured);
  const TimePoint start = Clock::now();
  const auto due_time = [&](uint64_t number) {
    return start + duration_of(static_cast<double>(number) / options_.rate);
  };
  ledger_.measured_from = due_time(warm_up);

  const uint64_t total = warm_up + measured;
  uint64_t next = 0;
  while (true) {
    for (const TimePoint now = Clock::now(); next < total && due_time(next) <= now; ++next) {
      Producer& producer = producers_[next % producers_.size()];
      producer.offer(producer.choose_partition(), due_time(next));
    }
    const bool is_overloaded = next > warm_up && ledger_.counts.offered - ledger_.counts.consumed > max_backlog;
    if (next == total || is_overloaded) break;
    // A record needs no wake-up of its own before it has lingered.
    poll(due_time(next) + producers_[0].linger());
    commit();
  }
  drain();
  return next == total;
}

void Clients::run_steps(size_t count) {
  ledger_.measured_from = Clock::now();
  for (size_t step = 0; step < count; ++step) {
    offer_step();
    drain();
  }
}

// The random numbers do not depend on the leaders, so each cluster gets requests of the same sizes.
void Clients::offer_step() {
  const TimePoint now = Clock::now();
  for (size_t broker = 0; broker < topic_.ports.size(); ++broker) {
    // Two producers, which may be the same, share the batches of a broker.
    const std::array senders{random_.below(producers_.size()), random_.below(producers_.size())};
    for (const Consumer& consumer : consumers_) {
      Producer& producer = producers_[senders[random_.below(2)]];
      const uint64_t records = 1 + random_.below(2);
      const uint64_t choice = random_.next();
      const std::vector<size_t>& partitions = consumer.partitions_at(broker);
      if (partitions.empty()) continue;
      for (uint64_t i = 0; i < records; ++i) producer.offer(partitions[choice % partitions.size()], now);
    }
  }
}

void Clients::poll(TimePoint deadline) {
  const TimePoint now = Clock::now();
  for (Producer& producer : producers_) deadline = std::min(deadline, producer.send_ready(now));
  poller_.wait(deadline);
}

void Clients::commit() {
  for (Consumer& consumer : consumers_) consumer.commit();
}

void Clients::drain() {
  const Counts& counts = ledger_.counts;
  const TimePoint start = Clock::now();
  while (true) {
    const bool is_delivered = counts.acknowledged == counts.offered && counts.consumed == counts.offered;
    if (is_delivered || options_.mode == Mode::rate) commit();
    if (is_delivered && std::ranges::all_of(consumers_, &Consumer::has_committed_all)) return;
    const TimePoint deadline = std::max(start, ledger_.last_consumed) + progress_timeout;
    if (Clock::now() >= deadline) {
      exit_with("no progress for {} s. Of {} records, {} are acknowledged and {} consumed{}. See the brokers' logs",
                progress_timeout.count(), counts.offered, counts.acknowledged, counts.consumed,
                is_delivered ? ", but a commit has no response" : "");
    }
    poll(deadline);
  }
}

void Clients::close_sessions() const {
  for (const Consumer& consumer : consumers_) consumer.close_sessions();
}

}  // namespace castellan::keyed_load
