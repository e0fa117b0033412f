// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/raft/gathering.h"

#include <algorithm>
#include <utility>

namespace castellan::raft {
namespace {

constexpr int longest_pause = 32;

}  // namespace

void Gathering::came(size_t requests, MonotonicTime now) {
  waiting_ += requests;
  awaited_ -= std::min(awaited_, requests);
  if (requests > 0 && now < until_) until_ = std::min(now + patience_, limit_);
}

void Gathering::written() {
  // One missing of many is no reason to give up: it may be the one that is slow today.
  const bool in_vain = awaited_ > 0 && awaited_ >= waiting_;
  if (in_vain) {
    commits_without_ = next_pause_;
    next_pause_ = std::min(2 * next_pause_, longest_pause);
  } else if (tries_) {
    next_pause_ = 1;
  }
  written_ = std::exchange(waiting_, 0);
  awaited_ = 0;
  tries_ = false;
}

void Gathering::committed(MonotonicTime now) {
  if (commits_without_ > 0) {
    --commits_without_;
    return;
  }
  tries_ = true;
  awaited_ = written_;
  until_ = now + patience_;
  limit_ = now + 3 * patience_;
}

}  // namespace castellan::raft
