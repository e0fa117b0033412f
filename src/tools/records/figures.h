// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the performance tools count, and the lines that they print of it. Times are milliseconds.

#pragma once

#include "tools/records/running.h"

namespace castellan::cli::records {

inline constexpr double megabyte = 1024 * 1024;

// As Java's %.Nf, which has NaN and Infinity.
std::string decimals(double value, int places);
double per_second(double amount, int64_t milliseconds);

// Every latency counts, so percentiles are exact.
class Latencies {
 public:
  void add(int64_t latency, int64_t records = 1, int64_t bytes = 0);
  int64_t records() const { return records_; }
  int64_t percentile(double fraction) const;
  // "N records sent, ...": of one reporting interval, and of a whole run.
  std::string interval_line(int64_t elapsed) const;
  std::string total_line(int64_t elapsed, std::string_view kind) const;

 private:
  std::string line(int64_t elapsed, std::string_view kind, int rate_places, int latency_places) const;

  std::map<int64_t, int64_t> records_by_latency_;
  int64_t records_ = 0;
  int64_t bytes_ = 0;
};

// --print-metrics: those of the Java client's metrics that have a meaning here, under their names.
class MetricsTable {
 public:
  MetricsTable(std::string client_id, int64_t elapsed) : client_id_(std::move(client_id)), elapsed_(elapsed) {}

  // `name`: "group:metric".
  void add(std::string_view name, double value);
  // As NAME-total and NAME-rate.
  void add_count(std::string_view name, int64_t count);
  void add_traffic(const std::string& group, const Traffic& traffic);
  std::string text() const;

 private:
  std::string client_id_;
  int64_t elapsed_;
  config::ConfigMap rows_;
};

}  // namespace castellan::cli::records
