// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/log_reports.h"

#include <algorithm>

#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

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
  return reports;
}

}  // namespace castellan::wire
