// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of a piece of a log, as they lie there: batches, and messages of the formats before them (protocol/record/old_format.h), alone
// or with others compressed in their value.
//
//   LogReader reader(bytes);
//   while (true) {
//     TRY(const bool some, reader.next_batch());
//     if (!some) break;
//     while (true) {
//       TRY(const bool more, reader.next(record));
//       if (!more) break;
//       use(reader.batch(), record);
//     }
//   }
//
// Errors are RecordReader's, and CORRUPT_MESSAGE for what is no message. Checksums are not looked at. Views in a Record end with the
// next call.

#pragma once

#include <array>
#include <memory>
#include <optional>

#include "protocol/record/batch.h"
#include "protocol/record/reader.h"

namespace castellan::record {

// The records in one old message: itself, or those that it holds. `message` begins with the whole message and outlives the reader.
class OldMessageReader {
 public:
  explicit OldMessageReader(BytesView message, size_t inner_limit = RecordReader::default_record_limit) : left_(message), inner_limit_(inner_limit) {}
  Result<bool> next(Record& record);
  BytesView message() const { return message_; }  // that the last record is

 private:
  Result<void> open();

  BytesView left_;
  BytesView message_;
  size_t inner_limit_;
  bool opened_ = false;
  bool compressed_ = false;
  Bytes inner_;                          // what the value holds, decompressed
  int64_t first_offset_ = 0;             // that the offsets in it count from
  std::optional<int64_t> append_time_;   // of all, when the broker gave the timestamps
};

class LogReader {
 public:
  // Detail::sizes spares the memory for what batches hold; old messages are opened whole.
  explicit LogReader(BytesView bytes, Detail detail = Detail::whole) : bytes_(bytes), detail_(detail) {}

  // True and the next batch or old message; false at the end of the bytes, or before one that is cut off there.
  Result<bool> next_batch();
  // Of an old message: its header, as old_header makes it.
  BatchView batch() const { return old_ ? BatchView(old_header_) : *batch_; }
  Result<bool> next(Record& record) { return old_ ? old_->next(record) : records_->next(record); }

 private:
  BytesView bytes_;
  Detail detail_;
  std::optional<BatchView> batch_;
  std::unique_ptr<RecordReader> records_;
  std::unique_ptr<OldMessageReader> old_;  // none: the piece is a batch
  std::array<uint8_t, batch_header_size> old_header_{};
};

}  // namespace castellan::record
