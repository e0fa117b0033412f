// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <ostream>

#include "common/base/parse_number.h"
#include "tools/dump_log/batch_file.h"
#include "tools/dump_log/dump.h"
#include "tools/dump_log/json_text.h"
#include "tools/terminal.h"
#include "log/segment_scan.h"
#include "protocol/record/control.h"
#include "protocol/record/log_reader.h"
#include "protocol/wire/json.h"
#include "protocol/wire/messages/kraft_version_record.h"
#include "protocol/wire/messages/leader_change_message.h"
#include "protocol/wire/messages/snapshot_footer_record.h"
#include "protocol/wire/messages/snapshot_header_record.h"
#include "protocol/wire/messages/voters_record.h"

namespace castellan::cli {
namespace {

using record::BatchView;
using record::ControlType;

std::string_view timestamp_type(const BatchView& batch) {
  if (batch.magic() == 0) return "NoTimestampType";
  return batch.timestamp_type() == record::TimestampType::log_append_time ? "LogAppendTime" : "CreateTime";
}

Result<std::string> codec_name(const BatchView& batch) {
  if (batch.codec_number() > static_cast<int>(record::Compression::zstd)) return fail(ErrorCode::CORRUPT_MESSAGE, "there is no codec {}", batch.codec_number());
  return std::string(record::compression_name(batch.compression()));
}

template <class Message>
Result<std::string> labelled(std::string_view label, BytesView value) {
  Message message;
  TRY_VOID(record::decode_control_value(message, value));
  TRY(const auto json, wire::to_json(message, message.version));
  return fmt::format(" {} {}", label, json_text(json));
}

// Behind the metadata of a control record.
Result<std::string> control_text(const record::Record& record) {
  TRY(const ControlType type, record::parse_control_key(record.key));
  const BytesView value = record.value.value_or(BytesView());
  switch (type) {
    case ControlType::abort:
    case ControlType::commit: {
      TRY(const auto marker, record::parse_end_transaction_marker(record));
      return fmt::format(" endTxnMarker: {} coordinatorEpoch: {}", marker.commit ? "COMMIT" : "ABORT", marker.coordinator_epoch);
    }
    case ControlType::leader_change:
      return labelled<wire::LeaderChangeMessage>("LeaderChange:", value);
    case ControlType::snapshot_header:
      return labelled<wire::SnapshotHeaderRecord>("SnapshotHeader", value);
    case ControlType::snapshot_footer:
      return labelled<wire::SnapshotFooterRecord>("SnapshotFooter", value);
    case ControlType::kraft_version:
      return labelled<wire::KRaftVersionRecord>("KRaftVersion", value);
    case ControlType::kraft_voters:
      return labelled<wire::VotersRecord>("KRaftVoters", value);
    case ControlType::unknown:
      break;
  }
  return fmt::format(" controlType: UNKNOWN({})", load_big_endian<int16_t>(record.key->data() + 2));
}

// "00000000000000000172-0000000001.checkpoint", "bootstrap.checkpoint", "00000000000000000042.log": what the name says.
Result<std::string> heading_of(const std::string& path, int64_t& base) {
  const std::string name = io::base_name(path);
  const std::string_view stem = std::string_view(name).substr(0, name.find('.'));
  if (name == "bootstrap.checkpoint") return std::string("KRaft bootstrap snapshot");
  if (name.ends_with(".log")) {
    if (const auto offset = parse_number<int64_t>(stem)) return fmt::format("Log starting offset: {}", base = *offset);
    return fail(ErrorCode::INVALID_REQUEST, "{}: a .log file is named after its first offset", path);
  }
  const auto end = stem.size() == 31 && stem[20] == '-' ? parse_number<int64_t>(stem.substr(0, 20)) : std::nullopt;
  const auto epoch = end ? parse_number<int32_t>(stem.substr(21)) : std::nullopt;
  if (!epoch) return fail(ErrorCode::INVALID_REQUEST, "{}: a .checkpoint file is named after its end offset and epoch", path);
  return fmt::format("Snapshot end offset: {}, epoch: {}", *end, *epoch);
}

class BatchDump {
 public:
  BatchDump(const std::string& path, const DumpSettings& settings, const RecordDecoder& decoder, Environment& environment, Findings& findings)
      : path_(path), settings_(settings), decoder_(decoder), out_(environment.out), err_(environment.err), findings_(findings) {}

  Result<bool> run(io::FileSystem& files) {
    TRY(const std::string heading, heading_of(path_, base_offset_));
    out_ << heading << "\n";
    next_offset_ = base_offset_;
    TRY(BatchFile file, BatchFile::open(files, path_));
    const uint64_t end = std::min<uint64_t>(file.size(), static_cast<uint64_t>(std::max(settings_.max_bytes, 0)));
    bool whole = true;
    const bool into_file = output_goes_to_a_file();
    const std::ostream& shown = settings_.json ? *settings_.json : out_;
    Progress progress;
    for (uint64_t position = 0;;) {
      if (!shown) return whole;  // nobody would see the rest
      if (into_file && progress.due()) progress.show(fmt::format("{} of {} MiB of {}", position >> 20, end >> 20, path_));
      const auto batch = file.at(position, end);
      if (!batch && batch.error().code != ErrorCode::CORRUPT_MESSAGE) return unexpected(batch.error());
      if (batch && !*batch) {
        clear_progress();
        if (end > position && settings_.max_bytes == INT32_MAX) (settings_.json ? err_ : out_) << fmt::format("Found {} invalid bytes at the end of {}\n", end - position, io::base_name(path_));
        return whole;
      }
      const auto printed = batch ? print_batch(**batch, position) : Result<void>(unexpected(batch.error()));
      if (printed) {
        position += (*batch)->size();
        continue;
      }
      // The decoder is not the one for these records.
      if (printed.error().code == ErrorCode::INVALID_REQUEST) return fail(ErrorCode::INVALID_REQUEST, "{}: {}", path_, printed.error().message);
      whole = false;
      clear_progress();
      err_ << fmt::format("{} is damaged at position {}, where offset {} is expected: {}\n", path_, position, next_offset_, printed.error().message);
      TRY(const auto good, next_good(file, batch ? position + (*batch)->size() : position, end));
      if (!good) return false;
      position = *good;
      out_ << fmt::format("Dumping {} from position {} on\n", path_, position);
    }
  }

 private:
  Result<std::optional<uint64_t>> next_good(const BatchFile& file, uint64_t position, uint64_t end) const {
    log::SegmentScanner scanner(file.file(), position, end, base_offset_, next_offset_, INT64_MAX, log::ScanDepth::checksums);
    TRY(const auto batch, scanner.next());
    return batch ? std::optional(scanner.position()) : std::nullopt;
  }

  Result<void> print_batch(BytesView bytes, uint64_t position) {
    const BatchHead head(bytes);
    const BatchView& batch = head.view();
    TRY(const std::string codec, codec_name(batch));
    if (head.is_old()) {
      out_ << fmt::format("offset: {}", batch.last_offset());
    } else {
      const auto horizon = batch.delete_horizon();
      out_ << fmt::format(
          "baseOffset: {} lastOffset: {} count: {} baseSequence: {} lastSequence: {} producerId: {} producerEpoch: {} partitionLeaderEpoch: {} isTransactional: {} "
          "isControl: {} deleteHorizonMs: {}",
          batch.base_offset(), batch.last_offset(), batch.records_count(), batch.base_sequence(), batch.last_sequence(), batch.producer_id(), batch.producer_epoch(),
          batch.leader_epoch(), batch.is_transactional(), batch.is_control(), horizon ? fmt::format("OptionalLong[{}]", *horizon) : "OptionalLong.empty");
    }
    out_ << fmt::format(" position: {} {}: {} size: {} magic: {} compresscodec: {} crc: {} isvalid: {}\n", position, timestamp_type(batch), batch.max_timestamp(), bytes.size(),
                        batch.magic(), codec, batch.crc(), head.checksum_valid());
    if (settings_.json) {
      Json row = DumpSettings::row(path_, "batch").set("position", position).set("size", bytes.size()).set("lastOffset", batch.last_offset()).set("magic", batch.magic())
                     .set("timestampType", timestamp_type(batch)).set("timestamp", batch.max_timestamp()).set("codec", codec).set("isValid", head.checksum_valid());
      if (!head.is_old()) {
        row.set("baseOffset", batch.base_offset()).set("count", batch.records_count()).set("partitionLeaderEpoch", batch.leader_epoch()).set("producerId", batch.producer_id())
            .set("producerEpoch", batch.producer_epoch()).set("baseSequence", batch.base_sequence()).set("isTransactional", batch.is_transactional()).set("isControl", batch.is_control());
      }
      settings_.print(row);
    }
    if (settings_.records) TRY_VOID(print_records(bytes, head));
    next_offset_ = batch.next_offset();
    return {};
  }

  Result<void> print_records(BytesView bytes, const BatchHead& head) {
    record::OldMessageReader old(head.is_old() ? bytes : BytesView());
    std::optional<record::RecordReader> records;
    if (!head.is_old()) records.emplace(BatchView(bytes));
    record::Record record;
    while (true) {
      TRY(const bool more, records ? records->next(record) : old.next(record));
      if (!more) return {};
      if (record.offset != last_offset_ + 1) findings_.add(fmt::format("Non-consecutive offsets in {}", path_), fmt::format("{} is followed by {}", last_offset_, record.offset));
      last_offset_ = record.offset;
      std::string line;
      const auto printed = settings_.json ? print_record_json(record, head) : print_record(record, head, old, line);
      out_ << line << "\n";
      if (!printed) return printed;
    }
  }

  Result<void> print_record_json(const record::Record& record, const BatchHead& head) {
    Json row = DumpSettings::row(path_, "record").set("offset", record.offset).set("timestamp", record.timestamp).set("keySize", record.key_size).set("valueSize", record.value_size);
    if (!head.is_old()) {
      Json keys = Json::array();
      for (const record::Header& header : record.headers()) keys.add(header.key);
      row.set("headerKeys", keys);
    }
    if (head.view().is_control()) {
      TRY(const std::string text, control_text(record));
      row.set("control", text.substr(1));
    } else if (settings_.contents) {
      TRY(const RecordText text, decoder_.read(record));
      row.set("key", text.key).set("payload", text.payload);
      if (!text.reason.empty()) row.set("error", text.reason);
    }
    settings_.print(row);
    return {};
  }

  Result<void> print_record(const record::Record& record, const BatchHead& head, const record::OldMessageReader& old, std::string& line) {
    const BatchView& batch = head.view();
    if (!settings_.skip_record_metadata) {
      line = fmt::format("| offset: {} {}: {} keySize: {} valueSize: {}", record.offset, timestamp_type(batch), record.timestamp, record.key_size, record.value_size);
      if (head.is_old()) {
        const BatchHead own(old.message());
        line += fmt::format(" isValid: {} crc: {}", own.checksum_valid(), own.view().crc());
      } else {
        const int32_t sequence = batch.base_sequence() < 0 ? record::no_sequence : record::sequence_plus(batch.base_sequence(), record.offset_delta);
        std::vector<std::string_view> keys;
        for (const record::Header& header : record.headers()) keys.push_back(header.key);
        line += fmt::format(" sequence: {} headerKeys: [{}]", sequence, fmt::join(keys, ","));
      }
      if (batch.is_control()) {
        TRY(const std::string text, control_text(record));
        line += text;
      }
    }
    if (!settings_.contents || batch.is_control()) return {};
    TRY(const RecordText text, decoder_.read(record));
    std::string_view before = settings_.skip_record_metadata ? "| " : " ";
    if (text.key) {
      line += fmt::format("{}key: {}", before, *text.key);
      before = " ";
    }
    if (text.payload) line += fmt::format("{}payload: {}", before, *text.payload);
    if (!text.reason.empty()) findings_.add(fmt::format("{}: offset {}: {}", path_, record.offset, text.reason));
    return {};
  }

  const std::string& path_;
  const DumpSettings& settings_;
  const RecordDecoder& decoder_;
  std::ostream& out_;
  std::ostream& err_;
  Findings& findings_;
  int64_t base_offset_ = 0;
  int64_t next_offset_ = 0;
  int64_t last_offset_ = -1;
};

}  // namespace

Result<bool> dump_batches(const std::string& path, const DumpSettings& settings, const RecordDecoder& decoder, Environment& environment, Findings& findings) {
  return BatchDump(path, settings, decoder, environment, findings).run(environment.files);
}

}  // namespace castellan::cli
