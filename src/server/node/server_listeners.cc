// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The part of Server that binds its listeners: at the start, and when dynamic settings add or remove one.

#include "broker/membership/lifecycle.h"
#include "common/logging/logger.h"
#include "common/metrics/table.h"
#include "metadata/authorizer/rights.h"
#include "replica/manager/replica_manager.h"
#include "server/node/descriptors.h"
#include "server/node/listeners/address_families.h"
#include "server/node/listeners/client_limits.h"
#include "server/node/listeners/host_names.h"
#include "server/node/server.h"
#include "server/node/threads/state_meter.h"
#include "server/node/threads/usable_memory.h"
#include "system/net/listener_group.h"

namespace castellan::node {

Result<std::unique_ptr<net::Listener>> Server::open_listener(const config::Listener& listener,
                                                             const std::string& address, uint16_t port,
                                                             const std::vector<config::Listener>& all,
                                                             net::Reactor& reactor) {
  const auto& values = config_->values;
  net::ListenerOptions options;
  options.name = listener.name;
  options.protocol = listener.protocol;
  options.host = address;
  options.port = port;
  options.dual_stack = is_dual_stack(address, port, all);
  options.max_request_bytes = static_cast<uint32_t>(values.integer("socket.request.max.bytes"));
  options.idle_limit = config_->milliseconds("connections.max.idle.ms");
  options.backlog = static_cast<int>(values.integer("socket.listen.backlog.size"));
  // A set size turns off Linux's tuning, and Apache Kafka's default would limit a connection to 130 KB per round trip.
  const auto buffer_bytes = [&](config::IntegerKey key) {
    return config_->given.contains(std::string(key)) ? static_cast<int>(values.integer(key)) : -1;
  };
  options.send_buffer_bytes = buffer_bytes("socket.send.buffer.bytes");
  options.receive_buffer_bytes = buffer_bytes("socket.receive.buffer.bytes");
  options.limits = connection_limits(broker_ ? broker_->server() : *config_, listener.name);
  options.metrics = &metrics_;
  options.memory = request_memory_;
  options.may_act_as_node = [this](const net::ConnectionInfo& client) {
    const auto authorizer = metadata_->authorizer();
    return security::Rights(authorizer.get(), client.principal, client.remote_host)
        .has(security::AclOperation::CLUSTER_ACTION);
  };
  options.free_descriptor = [this] { return open_files_.close_one(); };
  if (&reactor == &reactor_) {
    options.group = broker_listener_group_;
    options.pipeline_depth = static_cast<size_t>(values.integer("castellan.connection.pipeline.depth"));
    options.reactors = broker_threads_.pool();
    options.privileged = listener.name == config_->inter_broker_listener_name && config_->broker_listeners.size() > 1;
    options.address_rates = &broker_address_rates_;
  } else {
    options.group = controller_listener_group_;
    options.may_drop_responses = false;  // the quorum needs its Fetch responses
    options.address_rates = &controller_address_rates_;
    options.limits.descriptors = descriptor_shares().controllers;
  }
  options.handshake_pool = &reactor == &reactor_ && !options.privileged ? &client_handshakes_ : &node_handshakes_;
  security_->secure(options);
  return net::Listener::open(reactor, std::move(options), &reactor == &reactor_ ? broker_sink_ : controller_sink_);
}

// Every address that the host has, on one port. The first has to be there; of the others it is enough to say so.
Result<void> Server::bind_listener(const config::Listener& listener, const std::vector<std::string>& addresses,
                                   const std::vector<config::Listener>& all, net::Reactor& reactor) {
  uint16_t port = listener.port;
  for (const auto& address : addresses) {
    auto bound = open_listener(listener, address, port, all, reactor);
    if (bound) {
      port = (*bound)->port();
      bound_ports_[listener.name] = port;
      (&reactor == &reactor_ ? broker_listeners_ : controller_listeners_).push_back(std::move(*bound));
    } else if (bound_ports_.contains(listener.name)) {
      logging::server.warn("{}; {} is served at its other address", bound.error().message, listener.host);
    } else {
      return unexpected(std::move(bound).error());
    }
  }
  return {};
}

Result<void> Server::bind_listeners() {
  // Apart, as in Apache Kafka: clients cannot take what the quorum needs.
  const int64_t request_bytes = config_->values.integer("queued.max.request.bytes");
  broker_listener_group_ = std::make_shared<net::ListenerGroup>(request_bytes);
  controller_listener_group_ = std::make_shared<net::ListenerGroup>(request_bytes);
  const MemoryLimits memory = memory_limits(*config_, usable_memory());
  request_memory_ = std::make_shared<MemoryPool>(memory.all_requests, memory.one_request, memory.cluster_requests);
  const auto meter = std::make_shared<StateMeter>(*clock_, request_memory_, memory.stored_state);
  state_limit_ = std::make_unique<broker::StateLimit>(memory.stored_state, [meter] { return meter->bytes(); });
  metrics_.on_read([pool = request_memory_, meter, memory](metrics::Readings& to) {
    to.gauge(metric::castellan_stored_state_memory_bytes, static_cast<double>(meter->bytes()));
    for (const auto& [use, bytes] : {std::pair("process", memory.usable),
                                     {"requests", memory.all_requests},
                                     {"stored_state", memory.stored_state}})
      to.gauge(metric::castellan_memory_limit_bytes, static_cast<double>(bytes), {{"use", use}});
    to.gauge(metric::castellan_request_memory_bytes, static_cast<double>(pool->used()));
  });
  for (const auto& listener : config_->broker_listeners)
    TRY_VOID(bind_listener(listener, addresses_to_bind(listener.host), config_->listeners, reactor_));
  if (config_->is_controller) {
    for (const auto& listener : config_->controller_listeners)
      TRY_VOID(bind_listener(listener, addresses_to_bind(listener.host), config_->listeners, quorum_reactor_));
  }
  TRY(observability_, Observability::open(config_, quorum_reactor_, security_->for_https(), metrics_));
  return {};
}

void Server::open_dynamic_listeners() {
  const auto open = [this](const config::Listener& listener, const auto& addresses, const auto& all) -> Result<void> {
    TRY_VOID(bind_listener(listener, addresses, all, reactor_));
    for (const auto& each : broker_listeners_)
      if (each->name() == listener.name) each->start();
    return {};
  };
  const auto close = [this](const std::string& name) {
    for (const auto& each : broker_listeners_)
      if (each->name() == name) each->close();
    std::erase_if(broker_listeners_, [&](const auto& each) { return each->name() == name; });
    bound_ports_.erase(name);
  };
  const auto advertise = [this](const std::vector<config::Listener>& listeners) {
    broker_endpoints_ = advertised(listeners);
    broker_->lifecycle().advertise(broker_endpoints_);
  };
  dynamic_listeners_ = std::make_unique<DynamicListeners>(
      DynamicListeners::Parts{config_, *security_, reactor_, *clock_, open, close, advertise});
}

}  // namespace castellan::node
