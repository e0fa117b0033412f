// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// /in-sync: a ready node's further conditions. The image is taken after the broker has said that it is ready, so it
// has the ISR changes that came with the broker's registration.

#include "server/node/observability/in_sync.h"
#include "server/node/observability/observability.h"
#include "server/node/observability/readiness.h"
#include "server/node/security/http_security.h"

namespace castellan::node {

void Observability::answer_in_sync(const net::HttpRequest& request, net::HttpListener::Answer done) {
  const bool counts_other_voters = request.query != "scope=node";
  const bool sees_names = request.is_from_loopback || metrics_access(*parts_->config) == MetricsAccess::open;
  const auto respond = [this, done, counts_other_voters, sees_names](const quorum::QuorumReport& report) {
    const config::ServerConfig& config = *parts_->config;
    InSyncFacts facts{.node = config.node_id, .is_broker = config.is_broker, .is_observer = report.state == "observer"};
    facts.must_vote = config.values.boolean("controller.quorum.auto.join.enable") ||
                      (config.is_controller && report.voter_listeners.contains(config.node_id));
    facts.names_partitions = sees_names;
    if (counts_other_voters) facts.voter_silences = voter_silences(report);
    if (!config.is_broker && silence_allowed(config) > Duration::zero()) facts.started = started_wall_;
    std::string text;
    for (const std::string& line : what_is_not_in_sync(facts, *parts_->metadata->image()))
      text += fmt::format("not in sync: {}\n", line);
    if (text.empty()) return done({.body = "in sync\n"});
    done({.status = 503, .body = std::move(text)});
  };
  answer_ready([this, done = std::move(done), respond](net::HttpAnswer ready) {
    if (ready.status != 200) return done(std::move(ready));
    parts_->metadata->report([this, respond](const quorum::QuorumReport& report) {
      parts_->reactor.post([respond, report] { respond(report); });
    });
  });
}

}  // namespace castellan::node
