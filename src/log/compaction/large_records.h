// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Compaction of compressed records that are too large to hold in memory. A batch of a few kilobytes can have a value of
// two gigabytes. Compaction needs only its key and whether it is null, and copies the rest in pieces.
//
//   KeyReader reader(batch);
//   TRY(const bool more, reader.next(record));
//   if (reader.has_large_record()) TRY(Bytes smaller, copy_records(batch, kept, options));
//
// The batch must outlive its reader. Any one thread. The errors are those of record::RecordReader.

#pragma once

#include <memory>
#include <vector>

#include "protocol/record/builder.h"
#include "protocol/record/reader.h"

namespace castellan::log {

class RecordStream;

class KeyReader {
 public:
  explicit KeyReader(record::BatchView batch, size_t record_limit = record::RecordReader::default_record_limit);
  ~KeyReader();

  // Works as RecordReader::next. From the first large record on, a value that is not null is empty, and there are no
  // headers. A key above the limit is left out, but has its key_size.
  Result<bool> next(record::Record& record);
  bool has_large_record() const { return stream_ != nullptr; }

 private:
  record::BatchView batch_;
  size_t record_limit_;
  record::RecordReader whole_;
  int32_t records_read_ = 0;
  std::unique_ptr<RecordStream> stream_;
};

// Returns a batch with the records of the compressed `batch` whose entry in `kept` is true. `kept` has one entry for
// each record. `options` has the batch's base offset and codec.
Result<Bytes> copy_records(record::BatchView batch, const std::vector<bool>& kept, const record::BatchOptions& options);

}  // namespace castellan::log
