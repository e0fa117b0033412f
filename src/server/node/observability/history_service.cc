// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/observability/history_service.h"

#include "common/base/crash.h"
#include "metadata/image/image.h"
#include "metadata/quorum/metadata_directory.h"
#include "server/web_ui/history_json.h"
#include "system/io/posix/posix_file_system.h"

namespace castellan::node {

HistoryService::HistoryService(const config::ServerConfig& config, net::Reactor& http_reactor,
                               quorum::MetadataNode& metadata)
    : folder_(io::join(config.metadata_log_dir, quorum::metadata_folder_name)),
      http_reactor_(http_reactor),
      metadata_(metadata),
      files_(io::make_posix_file_system()) {}

void HistoryService::close() {
  is_closed_ = true;
  reactor_.stop();
}

void HistoryService::handle(const std::string& query, Viewer viewer, net::HttpListener::Answer respond) {
  constexpr size_t max_waiting = 4;
  auto parsed = web_ui::HistoryQuery::parse(query);
  if (!parsed) return respond({.status = 400, .body = parsed.error().message + "\n"});
  if (waiting_ == max_waiting)
    return respond({.status = 429, .body = "Too many viewers are reading the history. Try again.\n"});
  ++waiting_;
  if (!thread_.joinable()) {
    thread_ = std::jthread([this] {
      begin_thread("history");
      reactor_.run();
    });
  }
  // The image has only committed records, also while the quorum has no leader.
  const Offset committed = metadata_.image()->last_offset + 1;
  reactor_.post([this, committed, query = std::move(*parsed), viewer = std::move(viewer),
                 respond = std::move(respond)] {
    auto json =
        web_ui::history_json(*files_, folder_, committed, query, viewer.rights(), [this] { return is_closed_.load(); });
    http_reactor_.post([this, respond, json = std::move(json)]() mutable {
      --waiting_;
      if (json) return respond({.content_type = "application/json", .body = std::move(*json)});
      respond({.status = 503, .body = fmt::format("The metadata log cannot be read: {}\n", json.error().message)});
    });
  });
}

}  // namespace castellan::node
