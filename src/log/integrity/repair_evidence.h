// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides whether a copy may replace a segment whose digest the manifest has recorded. It is pure.

#pragma once

namespace castellan::log {

// These facts describe the copy. SegmentRepair records them.
struct RepairEvidence {
  bool is_compacted = false;
  bool has_recorded_digest = false;
  bool has_original_size = false;
  bool has_deleted_batches = false;     // It keeps original batches from before the log start.
  bool has_unexpected_epoch = false;    // A batch from the log start on has an epoch that this log does not confirm.
  bool has_unconfirmed_offset = false;  // The other replica lacked a batch, and the original has a gap or bad bytes.
};

// No replica sends a batch before the log start, so the digest stays wrong if such a batch has changed. All later
// batches must then have the expected offsets and epochs. The size shows that the other replica has lost none of them.
constexpr bool proves_copy(const RepairEvidence& evidence) {
  if (evidence.has_recorded_digest) return true;
  if (evidence.is_compacted || !evidence.has_deleted_batches) return false;
  return evidence.has_original_size && !evidence.has_unexpected_epoch && !evidence.has_unconfirmed_offset;
}

}  // namespace castellan::log
