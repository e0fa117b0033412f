// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When all is over: the responses to clients against what the logs hold, and the replicas against each other.

#include "replica/manager/replica_manager.h"
#include "sim/replicas/replica_world.h"

namespace castellan::sim {

Bytes ReplicaWorld::batches(BrokerHost& host, int32_t index) {
  Bytes all;
  auto* partition = replica(host, index);
  if (!partition) return all;
  log::Log& log = *partition->log();
  for (int64_t at = log.log_start_offset(); at < log.log_end_offset();) {
    const auto read = log.read(at, 1 << 20, log.log_end_offset(), true);
    const auto bytes = read ? read->load() : Result<Bytes>(unexpected(read.error()));
    if (!bytes || bytes->empty()) {
      report.violate(History::lost, "offset {} of partition {} cannot be read at broker {}", at, index, host.id());
      break;
    }
    record::BatchScanner scanner(*bytes);
    while (auto batch = *scanner.next()) at = batch->next_offset();
    all.insert(all.end(), bytes->begin(), bytes->end() - static_cast<ptrdiff_t>(scanner.remaining().size()));
  }
  return all;
}

std::vector<std::string> ReplicaWorld::contents(BrokerHost& host, int32_t index) {
  std::vector<std::string> values;
  const Bytes all = batches(host, index);
  record::BatchScanner scanner(all);
  while (auto batch = *scanner.next()) {
    record::RecordReader reader(*batch);
    record::Record record;
    while (*reader.next(record)) values.emplace_back(as_text(*record.value));
  }
  return values;
}

namespace {

std::string difference(const Bytes& replica, const Bytes& leader) {
  record::BatchScanner ours(replica), theirs(leader);
  for (;;) {
    const auto a = *ours.next(), b = *theirs.next();
    const auto text = [](const auto& batch) {
      return batch ? fmt::format("{} to {} of epoch {}, {} bytes", batch->base_offset(), batch->last_offset(),
                                 batch->leader_epoch(), batch->size())
                   : "nothing";
    };
    if (!a || !b || !std::ranges::equal(a->bytes(), b->bytes()))
      return fmt::format("it has {}, the leader {}", text(a), text(b));
  }
}

}  // namespace

void ReplicaWorld::compare_replicas() {
  for (int32_t index = 0; index < partitions(); ++index) {
    const image::Partition now = metadata(index);  // the image may be another one when a replica has caught up
    BrokerHost& leader = host(now.leader().value);
    if (applications_ && index < partitions_of_clients) history.compare(index, contents(leader, index));
    for (const NodeId replica : now.replicas()) {
      if (!host(replica.value).running()) continue;  // It is lost, and no other broker can take its replica.
      const auto equal = [&] { return batches(host(replica.value), index) == batches(leader, index); };
      if (report.clean() && !run_until(equal, std::chrono::seconds(5))) {
        report.violate("equal replicas", "partition {} of broker {} is not that of its leader {}: {}", index, replica,
                       leader.id(), difference(batches(host(replica.value), index), batches(leader, index)));
      }
    }
  }
}

void ReplicaWorld::compare_transactions() {
  transactions_->add_reader();
  demand("a transaction hangs: consumers do not reach the end", [&] {
    for (int32_t index = 0; index < partitions_of_clients; ++index) {
      const NodeId leader = metadata(index).leader();
      const auto* led = leader == no_node ? nullptr : replica(host(leader.value), index);
      if (!led || !led->leads() || !transactions_->read_up_to(index, led->log()->log_end_offset())) return false;
    }
    return true;
  });
  if (!report.clean()) return;
  transactions_->compare();
  demand("a group's offsets are not stable", [&] { return transactions_->compared(); });
  demand_everybody_in_sync();
}

}  // namespace castellan::sim
