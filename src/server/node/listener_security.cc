// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/listener_security.h"

#include <spdlog/spdlog.h>

#include <condition_variable>

#include "auth/sasl/login.h"
#include "auth/tls/renewal.h"
#include "auth/tls/tls_transport.h"
#include "common/base/upper_case.h"
#include "common/metrics/table.h"
#include "metadata/authorizer/authorizer.h"
#include "metadata/authorizer/tokens.h"
#include "server/node/listener_stores.h"
#include "server/node/own_principal.h"

namespace castellan::node {
namespace {

bool has_tls(config::SecurityProtocol protocol) { return config::security_protocol_name(protocol).ends_with("SSL"); }
bool has_sasl(config::SecurityProtocol protocol) {
  return config::security_protocol_name(protocol).starts_with("SASL");
}

void tell_of_stores(const std::string& listener, const Result<void>& taken) {
  if (taken) spdlog::info("listener {}: new connections use its new keystore and truststore", listener);
  else spdlog::warn("listener {} keeps its keystore and truststore as they were: {}", listener, taken.error().message);
}

}  // namespace

ListenerSecurity::ListenerSecurity(config::ServerConfigPtr config, config::ConfigMap unresolved, const io::Clock& clock)
    : config_(std::move(config)),
      unresolved_(std::move(unresolved)),
      clock_(clock),
      users_(std::string(security::token_secret(*config_))),
      of_controllers_(upper_case(config_->controller_listener_names.front())) {
  for (const config::Listener& listener : config_->listeners) listeners_[listener.name].accepts = true;
  listeners_[of_controllers_].mechanism_key = "sasl.mechanism.controller.protocol";
  if (config_->is_broker)
    listeners_[config_->inter_broker_listener_name].mechanism_key = "sasl.mechanism.inter.broker.protocol";
  for (auto& [name, listener] : listeners_) listener.protocol = config_->protocol_of_listener.at(name);
}

bool ListenerSecurity::is_needed() const {
  return security::has_authorizer(*config_) || std::ranges::any_of(listeners_, [](const auto& one) {
           return one.second.protocol != config::SecurityProtocol::PLAINTEXT;
         });
}

Result<void> ListenerSecurity::load(const image::Image& logged, metrics::Registry& metrics) {
  users_.follow(logged);
  offset_ = logged.last_offset;
  dynamic_ = logged.configs.of_broker(config_->node_id);
  bool changes = false;
  for (auto& [name, listener] : listeners_) {
    if (listener.protocol == config::SecurityProtocol::PLAINTEXT) continue;
    if (const auto done = set_up(name, listener); !done) {
      return fail(ErrorCode::INVALID_CONFIG, "listener {} ({} by listener.security.protocol.map): {}", name,
                  config::security_protocol_name(listener.protocol), done.error().message);
    }
    const auto has_issuer = [](const auto& mechanism) { return mechanism.acceptor.keep_up != nullptr; };
    changes |= listener.tls || (listener.offer && std::ranges::any_of(listener.offer->mechanisms, has_issuer));
  }
  metrics.on_read([this](metrics::Readings& readings) { read_certificates(readings); });
  if (changes) keeper_ = std::jthread([this](const std::stop_token& stop) { keep_up(stop); });
  return {};
}

Result<void> ListenerSecurity::set_up(const std::string& name, Secured& listener) {
  TRY(const auto settings, config::SecuritySettings::of(config_->given, name));
  if (has_tls(listener.protocol)) {
    const tls::Use use{listener.accepts, listener.connects(), has_sasl(listener.protocol)};
    auto renewal = tls::Renewal::open(store_source(*config_, unresolved_, name, stores_in(dynamic_, name)), use);
    // Else nobody could reach the node to set it right.
    if (!renewal && !stores_in(dynamic_, name).empty()) {
      spdlog::warn("listener {} has the stores of its file, not those of its dynamic settings: {}", name,
                   renewal.error().message);
      renewal = tls::Renewal::open(store_source(*config_, unresolved_, name, {}), use);
    }
    TRY(listener.tls, std::move(renewal));
    listener.connect = [tls = listener.tls](int socket, const std::string& host) {
      return tls::connecting_transport(tls->current(), socket, host);
    };
  }
  if (!has_sasl(listener.protocol)) return {};
  if (listener.accepts) {
    TRY(listener.offer, sasl::offer_of(settings, users_.users(), clock_));
  }
  if (!listener.connects()) return {};
  const std::string& mechanism = config_->values.text(listener.mechanism_key);
  auto login = sasl::with_login(listener.connect, mechanism, settings, clock_);
  if (!login)
    return fail(ErrorCode::INVALID_CONFIG, "{}={}: {}", listener.mechanism_key, mechanism, login.error().message);
  listener.connect = std::move(*login);
  return {};
}

io::ClientTransportFactory ListenerSecurity::towards(const std::string& name) const {
  const Secured& listener = listeners_.at(name);
  if (listener.protocol == config::SecurityProtocol::PLAINTEXT) return {};
  return [&listener](int socket, const std::string& host) { return listener.connect(socket, host); };
}

void ListenerSecurity::secure(net::ListenerOptions& options) const {
  const Secured& listener = listeners_.at(options.name);
  if (has_tls(listener.protocol)) {
    options.make_transport = [&listener](int socket) {
      return tls::accepting_transport(listener.tls->current(), socket);
    };
  }
  if (has_sasl(listener.protocol)) {
    options.make_authenticator = [this, &listener] { return sasl::make_session(listener.offer, clock_); };
  }
  if (const auto settings = config::SecuritySettings::of(config_->given, options.name)) {
    options.max_login_bytes = static_cast<uint32_t>(settings->integer("sasl.server.max.receive.size"));
  }
  options.login_limit =
      std::max<Duration>(config_->milliseconds("socket.connection.setup.timeout.max.ms"), std::chrono::seconds(1));
  options.failed_login_delay = config_->milliseconds("connection.failed.authentication.delay.ms");
}

void ListenerSecurity::check_own_rights(const image::Image& logged) const {
  const Secured& listener = listeners_.at(of_controllers_);
  const auto principal = own_principal(*config_, of_controllers_, listener.tls ? listener.tls->current() : nullptr);
  if (!principal || may_act_in_cluster(*config_, *principal, logged)) return;
  spdlog::warn(
      "this node is {0} on listener {1}, and that principal lacks CLUSTER_ACTION: controllers will refuse requests "
      "from nodes that connect as {0}. Add it to super.users on every node",
      *principal, of_controllers_);
}

void ListenerSecurity::announce() const {
  for (const auto& [name, listener] : listeners_) {
    const tls::ContextPtr context = listener.tls ? listener.tls->current() : nullptr;
    for (const tls::KeyEntry& entry : context ? context->keys : std::vector<tls::KeyEntry>()) {
      const X509* own = entry.chain.front().get();
      if (tls::good_until(own) < clock_.wall())
        spdlog::warn("listener {}: the certificate of {} has expired", name, tls::subject_of(own));
    }
    if (!listener.accepts) continue;
    if (listener.offer && listener.offer->lacks_kerberos)
      spdlog::warn("listener {} does not offer GSSAPI: the JAAS configuration has no login module for it", name);
    if (const auto tried = context && listener.connects() ? tls::try_handshake(context, context) : Result<void>();
        !tried) {
      spdlog::warn("listener {}: two nodes with this keystore and truststore refuse each other: {}", name,
                   tried.error().message);
    }
    if (context && context->client_auth != tls::Context::ClientAuth::none && context->trusted.empty()) {
      spdlog::warn("listener {} is open to everybody with a certificate of a public authority: it has no truststore",
                   name);
    } else if (context && context->client_auth == tls::Context::ClientAuth::required) {
      continue;
    } else if (!listener.offer) {
      spdlog::info("listener {} is open to everybody: whoever reaches it {}", name,
                   security::has_authorizer(*config_) ? "has the rights of User:ANONYMOUS" : "may do anything");
    } else if (std::ranges::any_of(listener.offer->mechanisms,
                                   [](const auto& one) { return one.acceptor.is_unsecured; })) {
      spdlog::warn(
          "listener {} is open to everybody, under any name: OAUTHBEARER without sasl.server.callback.handler.class "
          "takes unsigned tokens",
          name);
    }
  }
}

Result<void> ListenerSecurity::check(const config::ConfigMap& before, const config::ConfigMap& after) const {
  const std::lock_guard lock(following_);
  for (const auto& [name, listener] : listeners_) {
    const auto stores = stores_in(after, name);
    const bool is_same = stores == stores_in(before, name);
    if (!listener.tls || (is_same && stores.empty())) continue;
    const auto source = store_source(*config_, unresolved_, name, stores);
    Result<void> checked;
    if (is_same && stores == stores_in(dynamic_, name)) {
      // The same again is how operators say that the files are new. The metadata will not change, so it is done here.
      const auto reloaded = listener.tls->reload(source);
      if (reloaded.value_or(false)) tell_of_stores(name, {});
      if (!reloaded) checked = unexpected(reloaded.error());
    } else {
      const auto settings = source();
      checked = settings ? listener.tls->check(*settings) : unexpected(settings.error());
    }
    if (checked || (is_same && before != after)) continue;  // bad files do not hold up a change of other settings
    return fail(ErrorCode::INVALID_REQUEST, "Validation of dynamic config update of listener {} failed: {}", name,
                checked.error().message);
  }
  return {};
}

void ListenerSecurity::follow(const image::Image& image) {
  if ((image.empty() && image.scram.empty()) || image.last_offset < offset_) return;  // the log had said more
  users_.follow(image);
  const auto& own = image.configs.of_broker(config_->node_id);
  if (own == dynamic_) return;
  const std::lock_guard lock(following_);
  for (const auto& [name, listener] : listeners_) {
    if (!listener.tls || stores_in(own, name) == stores_in(dynamic_, name)) continue;
    tell_of_stores(name, listener.tls->adopt(store_source(*config_, unresolved_, name, stores_in(own, name))));
  }
  dynamic_ = own;
}

// Looked at and not watched: inotify sees neither a network's file system nor what becomes of a link's target.
void ListenerSecurity::keep_up(const std::stop_token& stop) const {
  pthread_setname_np(pthread_self(), "keys");
  std::mutex mutex;
  std::unique_lock lock(mutex);
  for (std::condition_variable_any pause;
       !pause.wait_for(lock, stop, std::chrono::seconds(1), [&] { return stop.stop_requested(); });) {
    for (const auto& [name, listener] : listeners_) {
      const auto renewed = listener.tls ? listener.tls->follow_files() : Result<bool>(false);
      if (renewed.value_or(true)) tell_of_stores(name, renewed ? Result<void>() : unexpected(renewed.error()));
      if (!listener.offer) continue;
      for (const auto& mechanism : listener.offer->mechanisms) {
        if (!mechanism.acceptor.keep_up) continue;
        if (const auto kept = mechanism.acceptor.keep_up(); !kept)
          spdlog::warn("listener {}: {}", name, kept.error().message);
      }
    }
  }
}

void ListenerSecurity::read_certificates(metrics::Readings& readings) const {
  std::map<metrics::Labels, WallTime> ends;
  for (const auto& [name, listener] : listeners_) {
    if (!listener.tls) continue;
    const auto add = [&ends, &of = name](const char* store, const std::vector<tls::Certificate>& certificates) {
      for (const auto& one : certificates) {
        const auto serial =
            fmt::format("{:02X}", fmt::join(as_bytes(tls::bytes_of(X509_get0_serialNumber(one.get()))), ""));
        ends[{{"listener", of}, {"store", store}, {"subject", tls::subject_of(one.get())}, {"serial", serial}}] =
            tls::good_until(one.get());
      }
    };
    const tls::ContextPtr context = listener.tls->current();
    for (const tls::KeyEntry& entry : context->keys) add("keystore", entry.chain);
    add("truststore", context->trusted);
  }
  for (const auto& [labels, end] : ends) {
    readings.gauge(metric::castellan_certificate_valid_seconds,
                   static_cast<double>(end.milliseconds - clock_.wall().milliseconds) / 1000, labels);
  }
}

}  // namespace castellan::node
