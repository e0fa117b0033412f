// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What kafka-dump-log prints of each kind of file. Each function prints to the environment's standard output, adds what does not fit together to
// the findings, and answers an Error, which names the file, when there is nothing more to read in it.

#pragma once

#include <string>

#include "tools/dump_log/decoder.h"
#include "tools/dump_log/findings.h"
#include "tools/environment.h"
#include "tools/json.h"

namespace castellan::cli {

struct DumpSettings {
  bool records = false;               // not batches alone
  bool contents = false;              // keys and values too
  bool skip_record_metadata = false;
  bool verify_only = false;           // indexes are checked and not printed
  bool sanity_only = false;           // and only as a start of the server checks them
  int32_t max_message_bytes = 5 << 20;
  int32_t max_bytes = INT32_MAX;      // of a log
  std::ostream* json = nullptr;       // with --json: where each batch, record and entry goes, as an object in a line

  // Begins one; print() ends it.
  static Json row(const std::string& path, std::string_view type) { return Json::object().set("file", path).set("type", type); }
  void print(const Json& row) const;
};

// .log and .checkpoint. After damage it goes on with the next whole batch, under a heading of its own; false when there was some.
Result<bool> dump_batches(const std::string& path, const DumpSettings& settings, const RecordDecoder& decoder, Environment& environment, Findings& findings);

Result<void> dump_offset_index(const std::string& path, const DumpSettings& settings, Environment& environment, Findings& findings);
Result<void> dump_time_index(const std::string& path, const DumpSettings& settings, Environment& environment, Findings& findings);
Result<void> dump_transaction_index(const std::string& path, const DumpSettings& settings, Environment& environment);
// A snapshot that cannot be read is a finding, as it is for the server, which makes it anew.
Result<void> dump_producer_snapshot(const std::string& path, const DumpSettings& settings, Environment& environment, Findings& findings);

}  // namespace castellan::cli
