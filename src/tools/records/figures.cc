// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <cmath>

#include "tools/records/figures.h"

namespace castellan::cli::records {

std::string decimals(double value, int places) {
  if (std::isnan(value)) return "NaN";
  return std::isinf(value) ? "Infinity" : fmt::format("{:.{}f}", value, places);
}

// Work of less than a millisecond counts as one.
double per_second(double amount, int64_t milliseconds) {
  return 1000 * amount / static_cast<double>(std::max<int64_t>(milliseconds, 1));
}

void Latencies::add(int64_t latency, int64_t records, int64_t bytes) {
  records_by_latency_[latency] += records;
  records_ += records;
  bytes_ += bytes;
}

int64_t Latencies::percentile(double fraction) const {
  auto below = std::min(static_cast<int64_t>(fraction * static_cast<double>(records_)), records_ - 1);
  for (const auto& [latency, records] : records_by_latency_) {
    below -= records;
    if (below < 0) return latency;
  }
  return 0;
}

std::string Latencies::line(int64_t elapsed, std::string_view kind, int rate_places, int latency_places) const {
  double sum = 0;
  for (const auto& [latency, records] : records_by_latency_) sum += static_cast<double>(latency * records);
  const auto count = static_cast<double>(records_);
  return fmt::format("{}{} records sent, {} records/sec ({} MB/sec), {} ms avg latency, {} ms max latency", records_,
                     kind, decimals(per_second(count, elapsed), rate_places),
                     decimals(per_second(static_cast<double>(bytes_) / megabyte, elapsed), 2),
                     decimals(sum / count, latency_places),
                     decimals(static_cast<double>(percentile(1)), latency_places));
}

std::string Latencies::interval_line(int64_t elapsed) const { return line(elapsed, "", 1, 1) + "."; }

std::string Latencies::total_line(int64_t elapsed, std::string_view kind) const {
  return fmt::format("{}, {} ms 50th, {} ms 95th, {} ms 99th, {} ms 99.9th.", line(elapsed, kind, 6, 2),
                     percentile(0.5), percentile(0.95), percentile(0.99), percentile(0.999));
}

void MetricsTable::add(std::string_view name, double value) {
  rows_[fmt::format("{}:{{client-id={}}}", name, client_id_)] = decimals(value, 3);
}

void MetricsTable::add_count(std::string_view name, int64_t count) {
  add(fmt::format("{}-total", name), static_cast<double>(count));
  add(fmt::format("{}-rate", name), per_second(static_cast<double>(count), elapsed_));
}

void MetricsTable::add_traffic(const std::string& group, const Traffic& traffic) {
  add_count(group + ":connection-creation", traffic.connections);
  add_count(group + ":connection-close", traffic.disconnects);
  add_count(group + ":request", traffic.requests);
  add_count(group + ":response", traffic.responses);
  add_count(group + ":outgoing-byte", traffic.bytes_out);
  add_count(group + ":incoming-byte", traffic.bytes_in);
  add(group + ":request-size-avg", static_cast<double>(traffic.bytes_out) / static_cast<double>(traffic.requests));
}

std::string MetricsTable::text() const {
  size_t width = 0;
  for (const auto& [name, value] : rows_) width = std::max(width, name.size());
  std::string text = fmt::format("\n{:<{}}   Value", "Metric Name", width);
  for (const auto& [name, value] : rows_) text += fmt::format("\n{:<{}} : {}", name, width, value);
  return text;
}

}  // namespace castellan::cli::records
