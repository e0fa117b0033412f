// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Groups that an earlier release has put into another partition than their own
// (doc/internals/formats/consumer-offsets.md). They are taken out of the shard that has loaded them, written where they
// belong, and only then tombstoned. Each step may be repeated, so after a crash the move simply begins again. Plain
// data; strays.cc has the steps.

#pragma once

#include <memory>

#include "common/base/error_code.h"
#include "coordinator/group/classic_group.h"
#include "coordinator/group/offsets.h"

namespace castellan::group {

struct Stray {
  ClassicGroup group;  // without its members
  TopicOffsets offsets;
  int32_t from = 0;  // partitions of __consumer_offsets
  int32_t to = 0;
};

// Goes to who is to do the step, and comes back once, when that is committed or has failed. The coordinator's shell is
// given ADOPT when `to` is not led here, and DONE, which does not come back.
struct Move {
  enum class Step { ADOPT, FORGET, DONE };
  std::shared_ptr<const Stray> stray;
  Step step = Step::ADOPT;
  TopicOffsets offsets;  // to adopt: those whose partitions still exist
  ErrorCode error = ErrorCode::NONE;
  int64_t failures = 0;
};

}  // namespace castellan::group
