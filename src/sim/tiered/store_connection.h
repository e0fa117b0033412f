// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The way of one broker process to the bucket. It delays each operation, and applies the bucket's faults.
//
// Owner: BrokerProcess. One thread.

#pragma once

#include "sim/cluster/environment.h"

namespace castellan::tier {
struct Settings;
}

namespace castellan::sim::cluster {

class StoreConnection {
 public:
  // No operation runs once `alive` is false.
  StoreConnection(Environment& environment, int broker, std::shared_ptr<const bool> alive);

  // For broker::Options.
  std::shared_ptr<tier::Settings> settings() const;
  // The callbacks of waiting operations may own files, which must end before the process does.
  void close();

 private:
  using Store = io::MemoryObjectStore;

  void schedule(std::function<void()> operation);
  void run(uint64_t number);
  Store::Fault decide(Store::Operation operation, const std::string& key);
  Store::Fault choose_fault(Store::Operation operation, const std::string& key);

  Environment& environment_;
  int broker_;
  std::shared_ptr<const bool> alive_;
  std::shared_ptr<Store> store_;
  std::map<uint64_t, std::function<void()>> waiting_;
  uint64_t last_operation_ = 0;
  std::optional<std::string> vanishing_;  // It is erased when the running operation ends.
};

}  // namespace castellan::sim::cluster
