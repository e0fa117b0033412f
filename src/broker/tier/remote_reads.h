// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Serves the offsets of a tiered log that lie below store::remote_read_end, and the copies of damaged local batches.
// store::RemoteTier describes the functions and their errors.
//
// A read uses the segments that agree with the log's leader epochs, and only as far as they agree.
//
// Owner: RemoteLogManager. Any reactor that has locked the partition.

#pragma once

#include "broker/tier/services.h"
#include "common/base/byte_rate.h"

namespace castellan::tier {

class RemoteReads {
 public:
  explicit RemoteReads(Services& services);

  Result<store::RemoteRecords> read(Partition& partition, const store::RemoteFetch& fetch);
  Result<store::RemoteCopy> read_copy(Partition& partition, const store::RemoteFetch& fetch);
  store::FoundOffset offset_for_timestamp(Partition& partition, int64_t timestamp, int64_t limit);
  store::FoundOffset offset_of_max_timestamp(Partition& partition, int64_t at_least);

  void set_max_bytes_per_second(int64_t limit) { max_bytes_per_second_ = limit; }

 private:
  using Aborted = std::vector<log::AbortedTransaction>;

  Result<store::RemoteRecords> read_records(Partition& partition, const store::RemoteFetch& fetch);
  Result<objects::Reader::Read> read_segment(const Partition& partition, catalog::Readable& source, int64_t offset,
                                             const store::RemoteFetch& fetch);
  void count_read(const Partition& partition, uint32_t bytes);
  Result<catalog::Readable> holding(const Partition& partition, int64_t offset, const std::set<Uuid>* excluded = {});
  std::optional<catalog::Readable> next_from(const Partition& partition, int64_t offset);
  // Calls `use`, which looks into `source`. While that segment cannot be read, `source` becomes another one that
  // has `offset`, and `use` is called again.
  template <class Use>
  std::invoke_result_t<Use> with_usable_copy(const Partition& partition, int64_t offset, catalog::Readable& source,
                                             Use use);
  // It searches from `offset` to the end of `source`, or to `limit` if that is lower.
  store::FoundOffset find_time(const Partition& partition, catalog::Readable& source, int64_t timestamp, int64_t offset,
                               int64_t limit);
  // The aborted transactions that overlap [offset, end_offset), which `first` has.
  Result<Aborted> collect_aborted(Partition& partition, catalog::Readable first, int64_t offset, int64_t end_offset);
  Result<void> check_loaded(const Partition& partition) const;
  // It counts and logs a failure.
  Error report(const Partition& partition, Error error);

  Services& services_;
  std::atomic<int64_t> max_bytes_per_second_ = INT64_MAX;
  std::mutex mutex_;  // for the next two
  ByteRate rate_;
  store::OperatorLines lines_;
};

}  // namespace castellan::tier
