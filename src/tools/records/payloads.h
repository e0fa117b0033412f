// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The keys and values of kafka-producer-perf-test. A seed gives the keys, and the choices from a file, that it gives in
// Kafka's tool; random letters are others, which are made eight at a time and compress as well as those.

#pragma once

#include "client/records/batch_queue.h"
#include "tools/records/running.h"

namespace castellan::cli::records {

class Payloads {
 public:
  // Reads --payload-file, and says so.
  static Result<Payloads> make(const Parsed& parsed, Environment& environment);

  // Key and value of the record with this number; good until the next call.
  void fill(int64_t number, OutgoingRecord& record);

 private:
  explicit Payloads(const Parsed& parsed);
  uint32_t draw(uint32_t bound);
  BytesView letters();

  uint64_t state_;
  Prng letters_;
  size_t size_;
  uint32_t key_range_;
  bool random_keys_;
  std::vector<std::string> from_file_;
  std::string key_;
  std::string value_;
};

}  // namespace castellan::cli::records
