// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/log_reports.h"

#include <algorithm>

#include "common/base/check.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

namespace {

bool read_log_history(Reader& reader, LogReport& report) {
  LogHistory& history = report.history;
  int8_t flags = 0;
  int8_t count = 0;
  if (!reader.get(flags) || !reader.get(history.high_watermark) || !reader.get(count) || count < 0) return false;
  history.is_incomplete = flags != 0;
  history.earlier_epochs.resize(static_cast<uint8_t>(count));
  for (EpochStart& start : history.earlier_epochs) {
    if (!reader.get(start.epoch) || !reader.get(start.offset)) return false;
  }
  return history.high_watermark >= 0 && history.high_watermark <= report.end.offset;
}

}  // namespace

RawTaggedField encode_log_reports(std::span<const LogReport> reports) {
  Writer writer;
  for (const LogReport& report : reports) {
    writer.put_uuid(report.partition.topic.value);
    writer.put(report.partition.index);
    writer.put(report.leader_epoch);
    writer.put(static_cast<int8_t>(report.condition));
    writer.put(report.end.last_epoch);
    writer.put(report.end.last_epoch_start);
    writer.put(report.end.offset);
  }
  return {.tag = log_reports_tag, .bytes = writer.take_bytes()};
}

RawTaggedField encode_log_histories(std::span<const LogReport> reports) {
  Writer writer;
  for (const LogReport& report : reports) {
    CHECK(report.history.earlier_epochs.size() <= LogHistory::max_epochs);
    writer.put(static_cast<int8_t>(report.history.is_incomplete));
    writer.put(report.history.high_watermark);
    writer.put(static_cast<int8_t>(report.history.earlier_epochs.size()));
    for (const EpochStart& start : report.history.earlier_epochs) {
      writer.put(start.epoch);
      writer.put(start.offset);
    }
  }
  return {.tag = log_histories_tag, .bytes = writer.take_bytes()};
}

Result<std::optional<std::vector<LogReport>>> decode_log_reports(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, log_reports_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  std::vector<LogReport> reports;
  for (Reader reader(field->bytes); reader.remaining() > 0;) {
    LogReport& report = reports.emplace_back();
    int8_t condition = 0;
    const bool is_whole = reader.get_uuid(report.partition.topic.value) && reader.get(report.partition.index) &&
                          reader.get(report.leader_epoch) && reader.get(condition) &&
                          reader.get(report.end.last_epoch) && reader.get(report.end.last_epoch_start) &&
                          reader.get(report.end.offset);
    if (!is_whole || condition < 0 || condition > static_cast<int8_t>(LogCondition::replaced) || report.end.offset < 0)
      return fail(ErrorCode::INVALID_REQUEST, "log report {} in tag {} is malformed", reports.size(), log_reports_tag);
    report.condition = static_cast<LogCondition>(condition);
  }
  const auto histories = std::ranges::find(fields, log_histories_tag, &RawTaggedField::tag);
  if (histories == fields.end()) return reports;
  Reader reader(histories->bytes);
  for (size_t i = 0; i < reports.size(); ++i) {
    if (!read_log_history(reader, reports[i]))
      return fail(ErrorCode::INVALID_REQUEST, "log history {} in tag {} is malformed", i + 1, log_histories_tag);
  }
  return reports;
}

}  // namespace castellan::wire
