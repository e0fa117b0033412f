// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/listener_metrics.h"

#include "common/base/check.h"
#include "common/base/error_code.h"
#include "common/metrics/table.h"
#include "protocol/wire/codec.h"
#include "system/net/error_codes.h"

namespace castellan::net {

namespace {

constexpr double millisecond_bounds[] = {0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 30000};
constexpr double part_bounds[] = {0.1, 0.5, 1, 5, 10, 50, 100, 500, 1000, 10000};

double elapsed_ms(MonotonicTime from, MonotonicTime to) { return to > from ? std::chrono::duration<double, std::milli>(to - from).count() : 0; }

}  // namespace

struct ListenerMetrics::OfApi {
  OfApi(metrics::Registry& registry, const wire::ApiInfo& api, const metrics::Labels& labels)
      : requests(registry.counter(metric::kafka_network_requestmetrics_requests_total, labels)),
        total(registry.histogram(metric::kafka_network_requestmetrics_totaltimems, millisecond_bounds, labels)),
        queue(registry.histogram(metric::kafka_network_requestmetrics_requestqueuetimems, part_bounds, labels)),
        local(registry.histogram(metric::kafka_network_requestmetrics_localtimems, part_bounds, labels)),
        remote(registry.histogram(metric::kafka_network_requestmetrics_remotetimems, part_bounds, labels)),
        send(registry.histogram(metric::kafka_network_requestmetrics_responsesendtimems, part_bounds, labels)),
        throttle(registry.histogram(metric::kafka_network_requestmetrics_throttletimems, part_bounds, labels)),
        error_fields(*api.response->root) {}

  metrics::Counter& requests;
  metrics::Histogram &total, &queue, &local, &remote, &send, &throttle;
  ErrorCodeFields error_fields;
  std::array<std::atomic<metrics::Counter*>, 256> errors{};  // by code + 1
};

ListenerMetrics::ListenerMetrics(metrics::Registry& registry, const std::string& listener)
    : accepted(registry.counter(metric::kafka_server_socket_server_metrics_connection_creation_total, {{"listener", listener}})),
      bytes_in(registry.counter(metric::kafka_server_socket_server_metrics_incoming_byte_total, {{"listener", listener}})),
      bytes_out(registry.counter(metric::kafka_server_socket_server_metrics_outgoing_byte_total, {{"listener", listener}})),
      refused(registry.counter(metric::castellan_connections_refused_total, {{"listener", listener}})),
      connections(registry.gauge(metric::kafka_server_socket_server_metrics_connection_count, {{"listener", listener}})),
      authenticated(registry.counter(metric::kafka_server_socket_server_metrics_successful_authentication_total, {{"listener", listener}})),
      not_authenticated(registry.counter(metric::kafka_server_socket_server_metrics_failed_authentication_total, {{"listener", listener}})),
      reauthenticated(registry.counter(metric::kafka_server_socket_server_metrics_successful_reauthentication_total, {{"listener", listener}})),
      not_reauthenticated(registry.counter(metric::kafka_server_socket_server_metrics_failed_reauthentication_total, {{"listener", listener}})),
      expired(registry.counter(metric::kafka_server_socket_server_metrics_expired_connections_killed_count, {{"listener", listener}})),
      registry_(registry),
      listener_(listener) {
  // A series that starts at zero lets an alert see its first increase.
  for (const char* limit : {"request_memory", "total_memory", "array_length", "tagged_fields", "admin_elements", "session_memory", "stalled_client", "stored_state"})
    registry.counter(metric::castellan_request_limit_exceeded_total, {{"limit", limit}});
}

void ListenerMetrics::count_exceeded_limit(std::string_view limit) {
  registry_.counter(metric::castellan_request_limit_exceeded_total, {{"limit", std::string(limit)}}).add();
}

ListenerMetrics::~ListenerMetrics() {
  for (auto& of_api : by_api_) delete of_api.load();
}

ListenerMetrics::OfApi& ListenerMetrics::of(const wire::ApiInfo& api) {
  const auto key = static_cast<size_t>(api.key);
  CHECK(key < by_api_.size(), "API {} is beyond the table", key);
  OfApi* known = by_api_[key].load(std::memory_order_acquire);
  if (known) return *known;
  auto made = std::make_unique<OfApi>(registry_, api, metrics::Labels{{"request", std::string(api.name)}, {"listener", listener_}});
  return by_api_[key].compare_exchange_strong(known, made.get()) ? *made.release() : *known;
}

void ListenerMetrics::answered(const wire::ApiInfo& api, const RequestTimes& times, MonotonicTime sent, MonotonicTime muted_until) {
  OfApi& metrics = of(api);
  const MonotonicTime handled = std::min(times.handled, times.responded);
  metrics.requests.add();
  metrics.total.observe(elapsed_ms(times.received, sent));
  metrics.queue.observe(elapsed_ms(times.received, times.started));
  metrics.local.observe(elapsed_ms(times.started, handled));
  metrics.remote.observe(elapsed_ms(handled, times.responded));
  metrics.send.observe(elapsed_ms(times.responded, sent));
  metrics.throttle.observe(elapsed_ms(times.responded, muted_until));
}

void ListenerMetrics::count_errors(const wire::ApiInfo& api, int16_t version, const void* response) {
  OfApi& metrics = of(api);
  const auto add = [&](int16_t code, uint64_t count) {
    const auto place = static_cast<size_t>(code + 1);
    auto& known = metrics.errors[place < metrics.errors.size() ? place : 0];
    metrics::Counter* counter = known.load(std::memory_order_acquire);
    if (!counter) {
      counter = &registry_.counter(metric::kafka_network_requestmetrics_errors_total,
                                   {{"request", std::string(api.name)}, {"error", std::string(error_name(static_cast<ErrorCode>(code)))}});
      known.store(counter, std::memory_order_release);
    }
    counter->add(count);
  };
  uint64_t without_error = 0;
  metrics.error_fields.visit(response, version, [&](int16_t code) {
    if (code == 0) ++without_error;
    else add(code, 1);
  });
  if (without_error > 0) add(0, without_error);
}

void ListenerMetrics::count_errors(const wire::ApiInfo& api, int16_t version, BytesView body) {
  const auto response = api.response->create();
  wire::Reader reader(body, wire::DecodeMode::LENIENT);
  if (wire::decode_message(*api.response, response.get(), version, reader)) count_errors(api, version, response.get());
}

}  // namespace castellan::net
