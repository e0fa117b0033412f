// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The events of the audit log (doc/operations/logging.md#audit-log).
//
//   logging::record_audit_event({.type = AuditType::change, .principal = principal, .address = host, .message = text});
//
// The node provides the output. Without one, as in the tools and the simulator, events are discarded. Any thread.

#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace castellan::logging {

enum class AuditType : uint8_t { login, failed_login, logout, denial, change, record_deletion, page_read };

// All texts are borrowed. The fields after `message` are empty where they do not apply.
struct AuditEvent {
  AuditType type = AuditType::change;
  std::string_view principal;  // empty for a failed login, and for the node itself
  std::string_view address;
  std::string_view message;  // what has happened, without the principal and the address
  std::string_view listener;
  std::string_view api;
  std::string_view operation;
  std::string_view resource_type;
  std::string_view resource;
  int64_t metadata_offset = -1;  // of the record with a controller's change
  bool is_in_node_log = false;   // another logger reports the same event
  bool is_frequent = false;      // a change that a client can repeat with every request
};

using AuditOutput = std::function<void(const AuditEvent&)>;

// Replaces the output. No other thread may record an event meanwhile.
void set_audit_output(AuditOutput output);
void record_audit_event(const AuditEvent& event);

}  // namespace castellan::logging
