// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One scrape of /metrics. Each loop adds what only it knows, in short turns. The `metrics` thread does what takes long:
// it formats the series, and reads /proc and the free disk space.
//
//   the broker's loop (slices) -> the raft thread -> the metrics thread -> the raft thread, which sends the response
//
// One scrape runs at a time. Requests that arrive meanwhile share the next one.

#include <filesystem>

#include "broker/broker.h"
#include "broker/observability/metrics_sample.h"
#include "common/metrics/table.h"
#include "server/node/observability/observability.h"

namespace castellan::node {

struct Observability::Scrape {
  std::optional<broker::MetricsSample> broker;
  metrics::Readings readings;
  bool needs_totals = false;
};

void Observability::answer_metrics(Scraper scraper) {
  constexpr size_t max_waiting = 4096;  // most of them belong to closed connections then
  if (next_scrape_.size() >= max_waiting)
    return scraper.respond({.status = 503, .body = "too many requests wait for a scrape that has not finished\n"});
  next_scrape_.push_back(std::move(scraper));
  if (this_scrape_.empty()) start_scrape();
}

void Observability::start_scrape() {
  this_scrape_ = std::exchange(next_scrape_, {});
  auto scrape = std::make_shared<Scrape>();
  scrape->needs_totals = !std::ranges::all_of(this_scrape_, &Scraper::sees_names);
  if (!parts_->broker) return scrape_quorum(scrape);
  // A sample that comes too late is written to `sample` alone.
  const auto sample = std::make_shared<broker::MetricsSample>();
  const auto ask = [this, sample](const std::function<void()>& finished) {
    parts_->broker->update_metrics([sample, finished](broker::MetricsSample taken) {
      *sample = std::move(taken);
      finished();
    });
  };
  ask_broker(ask, [this, scrape, sample](bool responded) {
    if (responded) scrape->broker = std::move(*sample);
    scrape->readings.gauge(metric::castellan_broker_unresponsive_seconds,
                           std::chrono::duration<double>(broker_silence()).count());
    scrape_quorum(scrape);
  });
}

void Observability::scrape_quorum(const std::shared_ptr<Scrape>& scrape) {
  parts_->metadata->report([this, scrape](quorum::QuorumReport report) {
    parts_->reactor.post([this, scrape, report = std::move(report)] {
      report_ = report;
      parts_->registry.run_readers(scrape->readings);
      if (!std::exchange(has_scraped_, true)) metrics_thread_.start(parts_->clock);
      // Moved, so that this thread also frees the sample.
      metrics_thread_.run([this, scrape] { finish_scrape(std::move(*scrape)); });
    });
  });
}

void Observability::finish_scrape(Scrape scrape) {
  metrics::Readings& readings = scrape.readings;
  parts_->registry.read_series(readings);
  read_process(readings);
  std::set<std::string> directories;
  if (scrape.broker) {
    scrape.broker->write(readings);
    for (const auto& directory : scrape.broker->directories) {
      if (directory.online) directories.insert(directory.path);
    }
  }
  std::error_code error;
  const std::string& metadata_directory = parts_->config->metadata_log_dir;
  const auto is_metadata_directory = [&](const std::string& path) {
    return std::filesystem::equivalent(path, metadata_directory, error);
  };
  if (std::ranges::none_of(directories, is_metadata_directory))
    directories.insert(std::filesystem::absolute(metadata_directory, error).lexically_normal());
  for (const std::string& path : directories) {
    const auto space = std::filesystem::space(path, error);
    if (error) continue;
    const metrics::Labels labels{{"logDirectory", path}};
    readings.gauge(metric::castellan_log_directory_free_bytes, static_cast<double>(space.available), labels);
    readings.gauge(metric::castellan_log_directory_capacity_bytes, static_cast<double>(space.capacity), labels);
  }

  const auto all = std::make_shared<const std::string>(readings.text());
  const auto totals = std::make_shared<const std::string>(scrape.needs_totals ? readings.text_without_names() : "");
  parts_->reactor.post([this, all, totals] {
    for (const auto& [respond, sees_names] : std::exchange(this_scrape_, {}))
      respond({.content_type = "text/plain; version=0.0.4; charset=utf-8", .shared_body = sees_names ? all : totals});
    if (!next_scrape_.empty()) start_scrape();
  });
}

}  // namespace castellan::node
