// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/security/listener_security.h"

#include <condition_variable>

#include "auth/tls/tls_transport.h"
#include "common/base/crash.h"
#include "common/base/upper_case.h"
#include "common/config/dynamic_listeners.h"
#include "common/logging/logger.h"
#include "common/metrics/table.h"
#include "metadata/authorizer/authorizer.h"
#include "metadata/authorizer/tokens.h"
#include "server/node/security/listener_stores.h"
#include "server/node/security/own_principal.h"

namespace castellan::node {

ListenerSecurity::ListenerSecurity(config::ServerConfigPtr config, config::ConfigMap unresolved, const io::Clock& clock)
    : config_(std::move(config)),
      unresolved_(std::move(unresolved)),
      clock_(clock),
      users_(std::string(security::token_secret(*config_))),
      of_controllers_(upper_case(config_->controller_listener_names.front())) {
  std::set<std::string> names{of_controllers_};
  for (const config::Listener& listener : config_->listeners) names.insert(listener.name);
  for (const std::string& name : names)
    slots_[name] = std::make_shared<Slot>(describe(name, config_->protocol_of_listener.at(name), {}));
  if (const std::string name(http_listener_name); serves_https(*config_))
    slots_[name] = std::make_shared<Slot>(describe(name, config::SecurityProtocol::SSL, {}));
}

ListenerSecurity::Slots ListenerSecurity::slots() const {
  const std::lock_guard lock(slots_mutex_);
  return slots_;
}

bool ListenerSecurity::is_needed() const {
  const bool has_http_login =
      metrics_access(*config_) != MetricsAccess::open || page_access(*config_) == PageAccess::login;
  return security::has_authorizer(*config_) || has_http_login || std::ranges::any_of(slots(), [](const auto& one) {
           return one.second->get()->protocol != config::SecurityProtocol::PLAINTEXT;
         });
}

Result<void> ListenerSecurity::load(const image::Image& logged, metrics::Registry& metrics) {
  users_.follow(logged);
  offset_ = logged.last_offset;
  dynamic_ = logged.configs.of_broker(config_->node_id);
  for (const auto& [name, slot] : slots()) {
    const config::SecurityProtocol protocol = slot->get()->protocol;
    auto listener = set_up(name, protocol, dynamic_);
    // Else nobody could reach the node to correct them.
    for (const config::ConfigMap& fewer : {stores_in(dynamic_, name), config::ConfigMap()}) {
      if (listener || fewer == config::security_settings_in(*config_, dynamic_, name)) continue;
      logging::server.warn("listener {} has the {} of its file, not those of its dynamic settings: {}", name,
                           fewer.empty() ? "stores and settings" : "settings", listener.error().message);
      listener = set_up(name, protocol, fewer);
    }
    if (!listener && name == http_listener_name)
      return fail(ErrorCode::INVALID_CONFIG, "castellan.http.ssl.enable: {}", listener.error().message);
    if (!listener) {
      return fail(ErrorCode::INVALID_CONFIG, "listener {} ({} by listener.security.protocol.map): {}", name,
                  config::security_protocol_name(protocol), listener.error().message);
    }
    slot->set(std::move(*listener));
  }
  metrics.on_read([this](metrics::Readings& readings) { read_certificates(readings); });
  start_keeper_if_needed();
  return {};
}

io::ClientTransportFactory ListenerSecurity::towards(const std::string& name) const {
  const auto slot = slots().at(name);
  if (slot->get()->protocol == config::SecurityProtocol::PLAINTEXT) return {};
  return [slot](int socket, const std::string& host) { return slot->get()->connect(socket, host); };
}

io::TransportFactory ListenerSecurity::accepting_tls(std::shared_ptr<Slot> slot) {
  return [slot = std::move(slot)](int socket) { return tls::accepting_transport(slot->get()->tls->current(), socket); };
}

io::TransportFactory ListenerSecurity::for_https() const {
  return serves_https(*config_) ? accepting_tls(slots().at(std::string(http_listener_name))) : nullptr;
}

Passwords ListenerSecurity::passwords() const {
  Passwords passwords{.users = users_.users(), .accepts_all_scram = !config_->is_broker};
  for (const auto& [name, slot] : slots()) {
    const auto listener = slot->get();
    const bool needs_certificate =
        listener->tls && listener->tls->current()->client_auth == tls::Context::ClientAuth::required;
    if (listener->offer && !needs_certificate) passwords.offers.push_back(listener->offer);
  }
  return passwords;
}

void ListenerSecurity::secure(net::ListenerOptions& options) const {
  const auto slot = slots().at(options.name);
  const auto listener = slot->get();
  if (listener->has_tls()) options.make_transport = accepting_tls(slot);
  if (listener->has_sasl()) {
    options.make_authenticator = [this, slot] {
      return sasl::make_session([slot] { return slot->get()->offer; }, clock_);
    };
  }
  config::ConfigMap given = listener->dynamic;
  given.insert(config_->given.begin(), config_->given.end());
  if (const auto settings = config::SecuritySettings::of(std::move(given), options.name)) {
    options.max_login_bytes = static_cast<uint32_t>(settings->integer("sasl.server.max.receive.size"));
  }
  options.login_limit =
      std::max<Duration>(config_->milliseconds("socket.connection.setup.timeout.max.ms"), std::chrono::seconds(1));
  options.failed_login_delay = config_->milliseconds("connection.failed.authentication.delay.ms");
}

void ListenerSecurity::check_own_rights(const image::Image& logged) const {
  const auto listener = slots().at(of_controllers_)->get();
  const auto principal = own_principal(*config_, of_controllers_, listener->tls ? listener->tls->current() : nullptr);
  if (!principal || may_act_in_cluster(*config_, *principal, logged)) return;
  logging::server.warn(
      "this node is {0} on listener {1}, and that principal lacks CLUSTER_ACTION: controllers will refuse requests "
      "from nodes that connect as {0}. Add it to super.users on every node",
      *principal, of_controllers_);
}

void ListenerSecurity::announce() const {
  for (const auto& [name, slot] : slots()) slot->get()->announce(security::has_authorizer(*config_), clock_.wall());
}

void ListenerSecurity::follow(const image::Image& image) {
  if ((image.empty() && image.scram.empty()) || image.last_offset < offset_) return;  // the log had said more
  users_.follow(image);
  const auto& own = image.configs.of_broker(config_->node_id);
  if (own == dynamic_) return;
  const std::lock_guard lock(following_);
  for (const auto& [name, slot] : slots()) {
    const auto listener = slot->get();
    if (!listener->tls || stores_in(own, name) == stores_in(dynamic_, name)) continue;
    log_store_change(name, listener->tls->adopt(source_of(*listener, own)));
  }
  dynamic_ = own;
}

void ListenerSecurity::start_keeper_if_needed() {
  const auto has_issuer = [](const auto& mechanism) { return mechanism.acceptor.keep_up != nullptr; };
  const auto changes = [&](const auto& one) {
    const auto listener = one.second->get();
    return listener->tls || (listener->offer && std::ranges::any_of(listener->offer->mechanisms, has_issuer));
  };
  if (!keeper_.joinable() && std::ranges::any_of(slots(), changes))
    keeper_ = std::jthread([this](const std::stop_token& stop) { keep_up(stop); });
}

// Looked at and not watched: inotify sees neither a network's file system nor what becomes of a link's target.
void ListenerSecurity::keep_up(const std::stop_token& stop) const {
  begin_thread("keys");
  std::mutex mutex;
  std::unique_lock lock(mutex);
  for (std::condition_variable_any pause;
       !pause.wait_for(lock, stop, std::chrono::seconds(1), [&] { return stop.stop_requested(); });) {
    for (const auto& [name, slot] : slots()) {
      const auto listener = slot->get();
      const auto renewed = listener->tls ? listener->tls->follow_files() : Result<bool>(false);
      if (renewed.value_or(true)) log_store_change(name, renewed ? Result<void>() : unexpected(renewed.error()));
      if (!listener->offer) continue;
      for (const auto& mechanism : listener->offer->mechanisms) {
        if (!mechanism.acceptor.keep_up) continue;
        if (const auto kept = mechanism.acceptor.keep_up(); !kept)
          logging::server.warn("listener {}: {}", name, kept.error().message);
      }
    }
  }
}

void ListenerSecurity::read_certificates(metrics::Readings& readings) const {
  std::map<metrics::Labels, WallTime> ends;
  for (const auto& [name, slot] : slots()) {
    const auto listener = slot->get();
    if (!listener->tls) continue;
    const auto add = [&ends, &of = name](const char* store, const std::vector<tls::Certificate>& certificates) {
      for (const auto& one : certificates) {
        const auto serial =
            fmt::format("{:02X}", fmt::join(as_bytes(tls::bytes_of(X509_get0_serialNumber(one.get()))), ""));
        ends[{{"listener", of}, {"store", store}, {"subject", tls::subject_of(one.get())}, {"serial", serial}}] =
            tls::good_until(one.get());
      }
    };
    const tls::ContextPtr context = listener->tls->current();
    for (const tls::KeyEntry& entry : context->keys) add("keystore", entry.chain);
    add("truststore", context->trusted);
  }
  for (const auto& [labels, end] : ends) {
    readings.gauge(metric::castellan_certificate_valid_seconds,
                   static_cast<double>(end.milliseconds - clock_.wall().milliseconds) / 1000, labels);
  }
}

}  // namespace castellan::node
