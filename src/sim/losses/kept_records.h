// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The checker "kept records": each acknowledged record is served once, or lies in a stray or a .truncated file that its
// broker has named in a log line. It reads the files themselves, and knows a record by its value, because a partition
// uses the offsets of lost records again.
//
// It excuses no loss. So its topics have no retention, and no disk loses what they have written. One thread.

#pragma once

#include "sim/cluster/environment.h"
#include "sim/workloads/short_producers.h"
#include "system/io/file.h"

namespace castellan::sim::cluster {

class KeptRecords {
 public:
  explicit KeptRecords(Environment& environment) : environment_(environment) {}

  // Adds the records of a leader's folder, from `start_offset` up to `high_watermark`.
  void add_served(const io::FileSystem& files, const std::string& folder, int64_t start_offset, int64_t high_watermark);
  // Adds the strays and the .truncated files of a log directory.
  void add_kept(const io::FileSystem& files, const std::string& log_directory, int broker);

  // Reports a record that is in none of these places. With `must_be_served`, only the leader's folder counts.
  void check(const ShortProducers::Values& acknowledged, bool must_be_served) const;

 private:
  void check_record(const TopicPartition& name, const std::string& value, int64_t offset, bool must_be_served) const;

  Environment& environment_;
  std::multiset<std::string> served_;
  std::set<std::string> in_strays_;
  std::set<std::string> in_truncated_files_;
  std::map<std::string, std::string> unnamed_;  // the place of each value that lies where no log line leads
};

}  // namespace castellan::sim::cluster
