// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What Castellan records about a partition in the record headers of __remote_log_metadata
// (doc/internals/formats/remote-log-metadata.md). Apache Kafka neither writes nor reads them. Pure.

#pragma once

#include "protocol/record/builder.h"

namespace castellan::catalog {

struct LogStart {
  int64_t offset = 0;
  int32_t leader_epoch = 0;  // of that offset in the leader's log

  friend bool operator==(const LogStart&, const LogStart&) = default;
};

// Why a segment is deleted. The numbers are stored.
enum class DeletionCause : uint8_t { unknown = 0, garbage = 1, tiering_disabled = 2, topic_deleted = 3 };

struct Headers {
  std::optional<LogStart> log_start;
  DeletionCause deletion = DeletionCause::unknown;

  friend bool operator==(const Headers&, const Headers&) = default;
};

void append_record(record::BatchBuilder& batch, int64_t timestamp, BytesView value, const Headers& headers);
// It ignores unknown and malformed headers.
Headers decode_headers(const record::Record& record);

}  // namespace castellan::catalog
