// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/listeners/dynamic_listeners.h"

#include "common/base/address_text.h"
#include "common/base/backoff.h"
#include "common/config/dynamic_listeners.h"
#include "common/config/listener_prefixes.h"
#include "common/logging/logger.h"
#include "server/node/listeners/host_names.h"

namespace castellan::node {
namespace {

// From 250 ms to about a minute.
Duration listener_retry_backoff(int failures) {
  return exponential_backoff(failures, std::chrono::milliseconds(250), std::chrono::seconds(64));
}

bool has_listener(const std::vector<config::Listener>& listeners, const config::Listener& listener) {
  return std::ranges::contains(listeners, listener);
}

// The advertised port is not moved along, because it may be that of a proxy or a port mapping.
void warn_about_advertised_ports(const config::ServerConfig& file, const std::vector<config::Listener>& listeners) {
  if (file.values.is_null("advertised.listeners")) return;
  for (const config::Listener& advertised : file.advertised_broker_listeners) {
    const auto former = std::ranges::find(file.listeners, advertised.name, &config::Listener::name);
    const auto moved = std::ranges::find(listeners, advertised.name, &config::Listener::name);
    if (moved == listeners.end() || moved->port == former->port || advertised.port != former->port) continue;
    logging::network.warn(
        "the dynamic setting listeners moves listener {} to port {}, but advertised.listeners still has port {}. "
        "Correct server.properties, unless that port is forwarded",
        advertised.name, moved->port, advertised.port);
  }
}

}  // namespace

void DynamicListeners::on_settings(const config::ConfigMap& dynamic) {
  config::ConfigMap settings = config::listener_settings_in(dynamic);
  if (settings == wanted_) return;
  wanted_ = std::move(settings);
  failures_ = 0;
  is_outdated_ = true;
  begin_change();
}

void DynamicListeners::start(std::function<void()> ready) {
  ready_ = std::move(ready);
  is_started_ = true;
  if (is_outdated_) begin_change();
  else finish_change();
}

void DynamicListeners::begin_change() {
  if (!is_started_ || is_stopped_ || in_flight_ || !std::exchange(is_outdated_, false)) return;
  const auto next = config::with_listener_settings(*parts_.file, wanted_);
  if (!next) {
    logging::network.error("the dynamic listener settings are not applied: {}", next.error().message);
    return finish_change();
  }
  if (failures_ == 0) {
    for (const std::string& message : config::unused_listener_settings(*next, wanted_))
      logging::network.warn("the dynamic setting {}", message);
    warn_about_advertised_ports(*parts_.file, next->broker_listeners);
  }
  Plan plan{.all = next->listeners, .of_broker = next->broker_listeners};
  if (!ready_) keep_fixed_addresses(plan);
  in_flight_ = true;
  if (!worker_) worker_.emplace("listeners").start(parts_.clock);
  worker_->run([this, plan = std::move(plan), settings = wanted_, open = open_]() mutable {
    plan.errors = parts_.security.reconfigure(plan.of_broker, settings);
    for (const config::Listener& listener : plan.of_broker) {
      if (!has_listener(open, listener) && parts_.security.secures(listener) && !must_stay_closed(plan, listener.name))
        plan.addresses[listener.name] = addresses_to_bind(listener.host);
    }
    for (const config::Listener& listener : open) {
      if (plan.addresses.contains(listener.name) && config::has_fixed_address(*parts_.file, listener.name))
        plan.fallbacks[listener.name] = {listener, addresses_to_bind(listener.host)};
    }
    parts_.reactor.post([this, plan = std::move(plan)]() mutable { apply(std::move(plan)); });
  });
}

void DynamicListeners::keep_fixed_addresses(Plan& plan) const {
  for (config::Listener& listener : plan.of_broker) {
    const auto open = std::ranges::find(open_, listener.name, &config::Listener::name);
    if (open == open_.end() || *open == listener || !config::has_fixed_address(*parts_.file, listener.name)) continue;
    if (failures_ == 0) {
      logging::network.warn(
          "listener {} stays at {} until the broker restarts, because others use that address. It then moves to {}",
          listener.name, address_text(open->host, open->port), address_text(listener.host, listener.port));
    }
    listener = *open;
  }
}

// The file's settings may admit users that the dynamic ones have removed. The inter-broker listener opens with them
// anyway, because the broker could otherwise neither replicate nor be corrected.
bool DynamicListeners::must_stay_closed(const Plan& plan, const std::string& name) const {
  return plan.errors.contains(name) && name != parts_.file->inter_broker_listener_name;
}

Result<void> DynamicListeners::open_listener(const config::Listener& listener, const Plan& plan) {
  auto opened = parts_.open(listener, plan.addresses.at(listener.name), plan.all);
  if (opened) {
    open_.push_back(listener);
    logging::network.info("listener {} ({}) is added on {}", listener.name,
                          config::security_protocol_name(listener.protocol),
                          address_text(listener.host, listener.port));
    return {};
  }
  const auto fallback = plan.fallbacks.find(listener.name);
  if (fallback == plan.fallbacks.end()) return opened;
  const auto& [former, addresses] = fallback->second;
  if (!parts_.open(former, addresses, plan.all)) return opened;
  open_.push_back(former);
  logging::network.error("{}. It keeps the address {} of server.properties. Correct the dynamic setting listeners",
                         opened.error().message, address_text(former.host, former.port));
  return {};
}

void DynamicListeners::apply(Plan plan) {
  in_flight_ = false;
  if (is_stopped_) return;
  const std::vector<config::Listener> before = open_;
  // First, because another listener may want the port.
  for (const config::Listener& listener : before) {
    const bool is_starting = ready_ != nullptr;
    if (has_listener(plan.of_broker, listener) && !(is_starting && must_stay_closed(plan, listener.name))) continue;
    parts_.close(listener.name);
    std::erase(open_, listener);
    logging::network.info("listener {} on {} is closed", listener.name, address_text(listener.host, listener.port));
  }
  for (const config::Listener& listener : plan.of_broker) {
    if (!plan.addresses.contains(listener.name)) continue;
    if (const auto opened = open_listener(listener, plan); !opened) plan.errors.emplace(listener.name, opened.error());
  }
  if (open_ != before) parts_.advertise(config::listeners_to_advertise(*parts_.file, open_));
  report(plan.errors);
  finish_change();
}

void DynamicListeners::report(const std::map<std::string, Error>& errors) {
  const std::set<std::string> reported = std::exchange(reported_, {});
  for (const auto& [name, error] : errors) {
    std::string line = fmt::format("the dynamic settings of listener {} are not applied, and are tried again: {}", name,
                                   error.message);
    if (!reported.contains(line)) logging::network.error("{}", line);
    reported_.insert(std::move(line));
  }
  ++attempt_;
  if (errors.empty()) return;
  parts_.reactor.after(listener_retry_backoff(failures_++), [this, attempt = attempt_] {
    if (attempt != attempt_) return;
    is_outdated_ = true;
    begin_change();
  });
}

void DynamicListeners::finish_change() {
  if (ready_) std::exchange(ready_, nullptr)();
  begin_change();
}

}  // namespace castellan::node
