// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/load_reports.h"

#include <algorithm>

#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

namespace {

constexpr int8_t begins_listing_flag = 1;
constexpr int8_t ends_listing_flag = 2;
// The limits keep the balancer's sums far from an overflow. Larger values are reported as these.
constexpr int64_t max_reported_disk_bytes = int64_t{1} << 60;
constexpr int64_t max_reported_replica_bytes = int64_t{1} << 48;

}  // namespace

RawTaggedField encode_load_request(const LoadRequest& request) {
  Writer writer;
  writer.put(request.interval_ms);
  writer.put(static_cast<int8_t>(request.wants_listing));
  writer.put(request.disk_limit_percent);
  return {.tag = load_tag, .bytes = writer.take_bytes()};
}

std::optional<LoadRequest> decode_load_request(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, load_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  Reader reader(field->bytes);
  int32_t interval_ms = 0;
  int8_t wants_listing = 0;
  int8_t disk_limit = 0;
  if (!reader.get(interval_ms) || !reader.get(wants_listing) || !reader.get(disk_limit)) return std::nullopt;
  if (interval_ms <= 0 || disk_limit <= 0 || disk_limit > 100) return std::nullopt;
  return LoadRequest{interval_ms, wants_listing != 0, disk_limit};
}

RawTaggedField encode_load_report(const LoadReport& report) {
  Writer writer;
  writer.put(static_cast<int8_t>((report.begins_listing ? begins_listing_flag : 0) |
                                 (report.ends_listing ? ends_listing_flag : 0)));
  writer.put(std::min(report.used_bytes, max_reported_disk_bytes));
  writer.put(std::min(report.free_bytes, max_reported_disk_bytes));
  writer.put(int64_t{-1});  // unused
  for (const ReplicaLoad& replica : report.replicas) {
    writer.put_uuid(replica.partition.topic.value);
    writer.put(replica.partition.index);
    writer.put(std::min(replica.bytes, max_reported_replica_bytes));
    writer.put(std::min(replica.bytes_per_second, max_reported_replica_bytes));
    writer.put(static_cast<int8_t>(replica.has_failed));
  }
  return {.tag = load_tag, .bytes = writer.take_bytes()};
}

Result<std::optional<LoadReport>> decode_load_report(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, load_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  Reader reader(field->bytes);
  const auto get_within = [&](int64_t& value, int64_t least, int64_t most) {
    return reader.get(value) && value >= least && value <= most;
  };
  LoadReport report;
  int8_t flags = 0;
  int64_t unused = 0;
  bool is_valid = reader.get(flags) && get_within(report.used_bytes, 0, max_reported_disk_bytes) &&
                  get_within(report.free_bytes, -1, max_reported_disk_bytes) && reader.get(unused);
  report.begins_listing = (flags & begins_listing_flag) != 0;
  report.ends_listing = (flags & ends_listing_flag) != 0;
  while (is_valid && reader.remaining() > 0) {
    ReplicaLoad& replica = report.replicas.emplace_back();
    int8_t has_failed = 0;
    is_valid = reader.get_uuid(replica.partition.topic.value) && reader.get(replica.partition.index) &&
               get_within(replica.bytes, 0, max_reported_replica_bytes) &&
               get_within(replica.bytes_per_second, -1, max_reported_replica_bytes) && reader.get(has_failed);
    replica.has_failed = has_failed != 0;
  }
  if (!is_valid) return fail(ErrorCode::INVALID_REQUEST, "the load report in tag {} is malformed", load_tag);
  return report;
}

}  // namespace castellan::wire
