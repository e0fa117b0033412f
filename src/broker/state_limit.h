// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The limit on a node's stored state (doc/internals/decisions/0010-request-memory.md#stored-state). At the limit the
// node refuses what would add a group, a producer id or a partition. It serves and deletes the existing ones.
//
// Errors: POLICY_VIOLATION.
//
// The node owns it. Any thread.

#pragma once

#include <functional>

#include "common/base/bytes.h"
#include "common/base/result.h"
#include "metadata/authorizer/rights.h"
#include "metadata/image/image.h"
#include "protocol/wire/header.h"

namespace castellan::broker {

class Request;

class StateLimit {
 public:
  static constexpr std::string_view label = "stored_state";

  // `measure` returns the bytes that count. It is quick, and any thread may call it.
  StateLimit(size_t limit_bytes, std::function<size_t()> measure)
      : limit_bytes_(limit_bytes), measure_(std::move(measure)) {}

  bool is_reached() const { return measure_() >= limit_bytes_; }
  // Returns true a little later than is_reached. Until then, a running producer may write to further partitions.
  bool is_far_exceeded() const { return measure_() >= limit_bytes_ + limit_bytes_ / 12; }
  // Returns the error for a request that would add `things`, such as "groups".
  Error refusal(std::string_view things) const;
  // Returns the same, and has it logged with the request's principal.
  Error refuse(const Request& request, std::string_view things) const;

 private:
  const size_t limit_bytes_;
  const std::function<size_t()> measure_;
};

// Returns true if the body is a CreateTopics or CreatePartitions that may add a partition to a client's topic.
// An application that creates its topics at each start therefore still learns that they exist.
bool adds_partitions(const wire::RequestStart& start, BytesView body, const image::Image& image,
                     const security::Rights& rights);

}  // namespace castellan::broker
