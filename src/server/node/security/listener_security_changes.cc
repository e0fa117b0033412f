// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of ListenerSecurity that validates and applies dynamic settings.

#include "common/config/dynamic_listeners.h"
#include "common/logging/logger.h"
#include "metadata/authorizer/authorizer.h"
#include "server/node/security/listener_security.h"
#include "server/node/security/listener_stores.h"

namespace castellan::node {
namespace {

// An error may quote a part of a JAAS value, and the client that has set it must not read a provider's secrets so.
Error without_provided_values(const SecuredListener& listener, Error error) {
  for (const auto& [key, value] : listener.dynamic) {
    if (!value.contains("${")) continue;
    error.message = fmt::format(
        "its settings are invalid. The reason is not shown, because {} has a variable of a config provider", key);
  }
  return error;
}

std::unexpected<Error> validation_failure(const std::string& listener, const Error& error) {
  return fail(ErrorCode::INVALID_REQUEST, "Validation of dynamic config update of listener {} failed: {}", listener,
              error.message);
}

}  // namespace

SecuredListener ListenerSecurity::describe(const std::string& name, config::SecurityProtocol protocol,
                                           const config::ConfigMap& dynamic) const {
  SecuredListener listener{.name = name, .protocol = protocol};
  listener.accepts = name != of_controllers_ || config_->is_controller;
  if (name == of_controllers_) listener.mechanism_key = "sasl.mechanism.controller.protocol";
  else if (config_->is_broker && name == config_->inter_broker_listener_name)
    listener.mechanism_key = "sasl.mechanism.inter.broker.protocol";
  if (protocol == config::SecurityProtocol::PLAINTEXT) return listener;
  listener.dynamic = config::security_settings_in(*config_, dynamic, name);
  for (const auto& [key, value] : stores_in(dynamic, name)) listener.dynamic.erase(key);
  return listener;
}

tls::Renewal::Source ListenerSecurity::source_of(const SecuredListener& listener,
                                                 const config::ConfigMap& dynamic) const {
  config::ConfigMap settings = stores_in(dynamic, listener.name);
  settings.insert(listener.dynamic.begin(), listener.dynamic.end());
  return store_source(*config_, unresolved_, listener.name, settings);
}

Result<SecuredListener> ListenerSecurity::set_up(const std::string& name, config::SecurityProtocol protocol,
                                                 const config::ConfigMap& dynamic) const {
  SecuredListener listener = describe(name, protocol, dynamic);
  if (const auto done = listener.set_up(source_of(listener, dynamic), users_.users(), clock_); !done)
    return unexpected(without_provided_values(listener, done.error()));
  return listener;
}

Result<void> ListenerSecurity::check_stores(const SecuredListener& listener, const config::ConfigMap& before,
                                            const config::ConfigMap& after) const {
  const auto stores = stores_in(after, listener.name);
  const bool is_same = stores == stores_in(before, listener.name);
  if (!listener.tls || (is_same && stores.empty())) return {};
  const auto source = source_of(listener, after);
  Result<void> checked;
  if (is_same && stores == stores_in(dynamic_, listener.name)) {
    // The same again is how operators say that the files are new. The metadata will not change, so it is done here.
    const auto reloaded = listener.tls->reload(source);
    if (reloaded.value_or(false)) log_store_change(listener.name, {});
    if (!reloaded) checked = unexpected(reloaded.error());
  } else {
    const auto settings = source();
    checked = settings ? listener.tls->check(*settings) : unexpected(settings.error());
  }
  if (checked || (is_same && before != after)) return {};  // bad files do not hold up a change of other settings
  return validation_failure(listener.name, checked.error());
}

Result<void> ListenerSecurity::check(const config::ConfigMap& before, const config::ConfigMap& after) const {
  const auto next = config::with_listener_settings(*config_, after);
  const auto is_removed = [&](const SecuredListener& listener) {
    return next && listener.accepts && !listener.is_http() &&
           !std::ranges::contains(next->listeners, listener.name, &config::Listener::name);
  };
  const std::lock_guard lock(following_);
  const Slots current = slots();
  for (const auto& [name, slot] : current) {
    if (const auto listener = slot->get(); !is_removed(*listener)) TRY_VOID(check_stores(*listener, before, after));
  }
  if (!next || config::listener_settings_in(before) == config::listener_settings_in(after)) return {};
  for (const config::Listener& wanted : next->broker_listeners) {
    const SecuredListener listener = describe(wanted.name, wanted.protocol, after);
    if (secures(wanted) && listener.dynamic == describe(wanted.name, wanted.protocol, before).dynamic) continue;
    if (const auto valid = listener.validate(source_of(listener, after), users_.users(), clock_); !valid)
      return validation_failure(wanted.name, without_provided_values(listener, valid.error()));
  }
  return {};
}

bool ListenerSecurity::secures(const config::Listener& listener) const {
  const std::lock_guard lock(slots_mutex_);
  const auto found = slots_.find(listener.name);
  return found != slots_.end() && found->second->get()->protocol == listener.protocol;
}

std::map<std::string, Error> ListenerSecurity::reconfigure(const std::vector<config::Listener>& listeners,
                                                           const config::ConfigMap& dynamic) {
  std::map<std::string, Error> errors;
  for (const config::Listener& wanted : listeners) {
    const auto slot = secures(wanted) ? slots().at(wanted.name) : nullptr;
    if (slot && slot->get()->dynamic == describe(wanted.name, wanted.protocol, dynamic).dynamic) continue;
    auto listener = set_up(wanted.name, wanted.protocol, dynamic);
    if (!listener) {
      errors.emplace(wanted.name, listener.error());
      continue;
    }
    if (slot) logging::network.info("listener {}: new connections use its new security settings", wanted.name);
    listener->announce(security::has_authorizer(*config_), clock_.wall());
    // follow() may have seen newer stores meanwhile.
    const std::lock_guard following(following_);
    if (listener->tls && stores_in(dynamic_, wanted.name) != stores_in(dynamic, wanted.name))
      log_store_change(wanted.name, listener->tls->adopt(source_of(*listener, dynamic_)));
    const std::lock_guard lock(slots_mutex_);
    if (slot) slot->set(std::move(*listener));
    else slots_[wanted.name] = std::make_shared<Slot>(std::move(*listener));
  }
  start_keeper_if_needed();
  const std::lock_guard lock(slots_mutex_);
  std::erase_if(slots_, [&](const auto& slot) {
    const auto is_in = [&](const auto& all) { return std::ranges::contains(all, slot.first, &config::Listener::name); };
    return slot.first != of_controllers_ && slot.first != http_listener_name && !is_in(config_->controller_listeners) &&
           !is_in(listeners);
  });
  return errors;
}

}  // namespace castellan::node
