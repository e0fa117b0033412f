// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Castellan does not serve metadata.version 34 (4.5-IV0), which means request header version 3, so no node offers it.
// The simulator and the unit tests need nodes of a later release, to check the nodes that meet an unsupported level.
// While a LaterRelease exists, a node with unstable.feature.versions.enable stands for such a release and offers 34.
//
// Any thread.

#pragma once

#include <atomic>

namespace castellan::image {

class LaterRelease {
 public:
  LaterRelease() { ++instances_; }
  ~LaterRelease() { --instances_; }
  LaterRelease(const LaterRelease&) = delete;
  LaterRelease& operator=(const LaterRelease&) = delete;

  static bool exists() { return instances_ > 0; }

 private:
  static inline std::atomic<int> instances_;
};

}  // namespace castellan::image
