// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Delays a planned change of a leader until that leader has no acknowledged record that its ISR lacks
// (doc/internals/protocols/lease.md#planned-changes-of-the-leader).
//
//   if (!handovers.may_commit(context, result.records)) ...drop the records, and decide again shortly...
//
// Owner: Controller, for one claim of leadership. One thread.

#pragma once

#include <map>

#include "metadata/controller/context.h"

namespace castellan::controller {

class Handovers {
 public:
  // Returns whether each broker is ready from which the records take a partition. The others get a notice.
  bool may_commit(const Context& context, const MetadataRecords& records);
  // Returns whether this leader is ready, or cannot become so. Otherwise it gets a notice.
  bool is_ready(const Context& context, NodeId leader);
  // A leader that is still preparing says so in frequent heartbeats, and each of them extends the wait.
  void on_heartbeat(MonotonicTime now, NodeId broker, std::span<const wire::RawTaggedField> fields);

  bool has_due_notices() const;
  // The caller appends the result.
  ControllerResult take_notices(const Context& context);

 private:
  struct Notice {
    std::optional<Offset> offset;  // nothing until it is appended
    MonotonicTime issued;          // or last heard of, until it is confirmed
    bool is_confirmed = false;
  };

  std::map<NodeId, Notice> notices_;
};

}  // namespace castellan::controller
