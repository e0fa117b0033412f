// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/dynamic_listeners.h"

#include "common/base/address_text.h"
#include "common/config/dynamic_listeners.h"
#include "common/logging/logger.h"
#include "server/node/host_names.h"

namespace castellan::node {
namespace {

// From 250 ms to about a minute.
Duration listener_retry_backoff(int failures) { return std::chrono::milliseconds(250) * (1 << std::min(failures, 8)); }

bool has_listener(const std::vector<config::Listener>& listeners, const config::Listener& listener) {
  return std::ranges::count(listeners, listener) > 0;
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
  Plan plan{.all = next->listeners, .of_broker = next->broker_listeners};
  if (!ready_) keep_fixed_addresses(plan);
  in_flight_ = true;
  if (!worker_) worker_.emplace("listeners").start(parts_.clock);
  worker_->run([this, plan = std::move(plan), settings = wanted_, open = open_]() mutable {
    plan.errors = parts_.security.reconfigure(plan.of_broker, settings);
    for (const config::Listener& listener : plan.of_broker) {
      if (!has_listener(open, listener) && parts_.security.secures(listener))
        plan.addresses[listener.name] = addresses_to_bind(listener.host);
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

void DynamicListeners::apply(Plan plan) {
  in_flight_ = false;
  if (is_stopped_) return;
  const std::vector<config::Listener> before = open_;
  // First, because another listener may want the port.
  for (const config::Listener& listener : before) {
    if (has_listener(plan.of_broker, listener)) continue;
    parts_.close(listener.name);
    std::erase(open_, listener);
    logging::network.info("listener {} on {} is closed", listener.name, address_text(listener.host, listener.port));
  }
  for (const config::Listener& listener : plan.of_broker) {
    const auto addresses = plan.addresses.find(listener.name);
    if (addresses == plan.addresses.end()) continue;
    if (const auto opened = parts_.open(listener, addresses->second, plan.all); !opened) {
      plan.errors.emplace(listener.name, opened.error());
      continue;
    }
    open_.push_back(listener);
    logging::network.info("listener {} ({}) is added on {}", listener.name,
                          config::security_protocol_name(listener.protocol),
                          address_text(listener.host, listener.port));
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
