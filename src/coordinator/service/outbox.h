// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gathers what is to be asked of each broker: all of one turn of the loop goes in one request, and so does what comes
// while several are in flight. Items with the same key() never share one, since responses name them by it.
//
// One loop; it outlives what it posts there.

#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "common/base/ids.h"
#include "system/io/loop.h"

namespace castellan::coordinator {

template <class Item>
class Outbox {
 public:
  // Sends one request; later, on_response() must be called for it.
  using Send = std::function<void(NodeId broker, std::vector<Item> items)>;

  Outbox(io::Loop& loop, Send send) : loop_(loop), send_(std::move(send)) {}

  void add(NodeId broker, Item item) {
    queues_[broker].items.push_back(std::move(item));
    send_soon(broker);
  }

  void on_response(NodeId broker) {
    --queues_[broker].in_flight;
    send_soon(broker);
  }

 private:
  // More than one, so that a partition whose replicas are slow does not hold up all others.
  static constexpr int max_in_flight = 8;

  struct SharePartitionLeader {
    std::vector<Item> items;
    int in_flight = 0;
    bool posted = false;
  };

  void send_soon(NodeId broker) {
    SharePartitionLeader& queue = queues_[broker];
    if (queue.items.empty() || queue.in_flight >= max_in_flight || std::exchange(queue.posted, true)) return;
    loop_.post([this, broker, &queue] {
      queue.posted = false;
      std::vector<Item> items;
      std::set<std::decay_t<decltype(items[0].key())>> keys;
      for (Item& item : std::exchange(queue.items, {})) {
        auto& into = keys.insert(item.key()).second ? items : queue.items;
        into.push_back(std::move(item));
      }
      ++queue.in_flight;
      send_(broker, std::move(items));
      send_soon(broker);
    });
  }

  io::Loop& loop_;
  Send send_;
  std::map<NodeId, SharePartitionLeader> queues_;
};

}  // namespace castellan::coordinator
