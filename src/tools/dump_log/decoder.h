// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a record says, as text: of the metadata log, of the coordinators' logs, and of topics whose records are strings or numbers.
//
//   TRY(auto decoder, make_decoder("cluster-metadata-decoder"));
//   TRY(const RecordText text, decoder->read(record));   // text.payload: {"type":"TOPIC_RECORD","version":0,"data":{...}}
//
// What cannot be read stands as words in the place of the text, and the records behind it are read on; an Error ends the work on the file.

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/record/reader.h"

namespace castellan::cli {

struct RecordText {
  std::optional<std::string> key;
  std::optional<std::string> payload;
  std::string reason;  // why the bytes cannot be read, where the text does not say it
};

class RecordDecoder {
 public:
  virtual ~RecordDecoder() = default;
  virtual Result<RecordText> read(const record::Record& record) const = 0;
};

std::unique_ptr<RecordDecoder> make_metadata_decoder();
std::unique_ptr<RecordDecoder> make_remote_metadata_decoder();
// Of the topic that a coordinator keeps its state in: __consumer_offsets, __transaction_state, __share_group_state.
std::unique_ptr<RecordDecoder> make_coordinator_decoder(std::string_view topic);
// The same as the console consumer's formatters print it, {"key":...,"value":...}; empty for a record of another type.
Result<std::string> coordinator_record_json(std::string_view topic, int16_t first_type, int16_t last_type, const record::Record& record);
// By the names of Kafka's decoder classes; an error names one that is none of them.
Result<std::unique_ptr<RecordDecoder>> make_class_decoder(std::string_view key_class, std::string_view value_class);

}  // namespace castellan::cli
