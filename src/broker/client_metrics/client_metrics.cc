// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/client_metrics/client_metrics.h"

#include <algorithm>

#include "common/base/crc32c.h"
#include "common/metrics/table.h"
#include "protocol/record/compression.h"
#include "protocol/wire/messages/get_telemetry_subscriptions_request.h"
#include "protocol/wire/messages/get_telemetry_subscriptions_response.h"
#include "protocol/wire/messages/push_telemetry_request.h"

namespace castellan::client_metrics {
namespace {

using record::Compression;

constexpr size_t software_text_max = 256;
constexpr Duration remembered_at_least = std::chrono::minutes(1);

bool is_reserved_instance(Uuid id) { return id <= Uuid{0, 1}; }

int32_t subscription_id_of(const Requested& requested, Uuid instance) {
  const auto text = fmt::format("{} {} {}", instance.text(), requested.interval_ms, fmt::join(requested.metrics, ","));
  return static_cast<int32_t>(crc32c(as_bytes(text)));
}

}  // namespace

ClientMetrics::ClientMetrics(metrics::Registry& registry, int32_t push_bytes_max)
    : push_bytes_max_(push_bytes_max),
      instance_count_(registry.gauge(metric::kafka_server_client_metrics_instance_count)),
      unknown_subscriptions_(registry.counter(metric::kafka_server_client_metrics_unknown_subscription_request_total)),
      throttled_(registry.counter(metric::kafka_server_client_metrics_throttle_total)),
      accepted_(registry.counter(metric::kafka_server_client_metrics_plugin_export_total)),
      unreadable_(registry.counter(metric::kafka_server_client_metrics_plugin_error_total)),
      accepted_bytes_(registry.counter(metric::castellan_client_metrics_bytes_total)) {}

std::vector<std::string> ClientMetrics::subscribe(SubscriptionSettings settings) {
  if (settings == subscriptions_.settings()) return {};
  subscriptions_ = Subscriptions(std::move(settings));
  // Each is matched again with its next request, which may come at once.
  while (!instances_.empty()) forget(instances_.begin()->first);
  return subscriptions_.warnings();
}

void ClientMetrics::on_software(uint64_t connection, std::string_view name, std::string_view version) {
  Connection& known = connections_[connection];
  known.software_name = name.substr(0, software_text_max);
  known.software_version = version.substr(0, software_text_max);
}

void ClientMetrics::on_closed(uint64_t connection) {
  if (const auto closed = connections_.extract(connection)) forget(closed.mapped().instance);
}

void ClientMetrics::expire(MonotonicTime now) {
  while (!by_expiry_.empty() && by_expiry_.begin()->first <= now) forget(by_expiry_.begin()->second);
}

void ClientMetrics::forget(Uuid id) {
  if (const auto gone = instances_.extract(id)) by_expiry_.erase({gone.mapped().expires, id});
  instance_count_.set(static_cast<double>(instances_.size()));
}

Requested ClientMetrics::requested_of(Uuid id, const Sender& sender) {
  const Connection& connection = connections_[sender.connection];
  return subscriptions_.of({{"client_instance_id", id.text()},
                            {"client_id", std::string(sender.client_id)},
                            {"client_software_name", connection.software_name},
                            {"client_software_version", connection.software_version},
                            {"client_source_address", std::string(sender.address)},
                            {"client_source_port", std::to_string(sender.port)}});
}

ClientMetrics::Instance& ClientMetrics::instance_of(Uuid id, const Sender& sender, MonotonicTime now) {
  expire(now);
  if (!instances_.contains(id)) {
    if (instances_.size() == instances_max) forget(by_expiry_.begin()->second);
    const Requested requested = requested_of(id, sender);
    instances_[id] = {.subscription_id = subscription_id_of(requested, id),
                      .interval = std::chrono::milliseconds(requested.interval_ms)};
    connections_[sender.connection].instance = id;
    instance_count_.set(static_cast<double>(instances_.size()));
  }
  Instance& instance = instances_.at(id);
  by_expiry_.erase({instance.expires, id});
  instance.expires = now + std::max(remembered_at_least, 3 * instance.interval);
  by_expiry_.emplace(instance.expires, id);
  return instance;
}

wire::GetTelemetrySubscriptionsResponse ClientMetrics::get_subscriptions(
    const wire::GetTelemetrySubscriptionsRequest& request, const Sender& sender, MonotonicTime now, Prng& random) {
  const Uuid id = request.client_instance_id.is_zero() ? random.uuid() : request.client_instance_id;
  if (is_reserved_instance(id)) return {.error_code = static_cast<int16_t>(ErrorCode::INVALID_REQUEST)};
  Instance& instance = instance_of(id, sender, now);
  wire::GetTelemetrySubscriptionsResponse response;
  if (now >= instance.may_ask_from) {
    instance.may_ask_from = now + instance.interval;
    instance.may_push_from = now;  // clients spread their first push over the interval
  } else if (!instance.must_ask_again) {
    throttled_.add();
    response.error_code = static_cast<int16_t>(ErrorCode::THROTTLING_QUOTA_EXCEEDED);
    return response;
  }
  instance.must_ask_again = false;
  Requested requested = requested_of(id, sender);  // not kept: an instance stays small, however long the list is
  response.client_instance_id = id;
  response.subscription_id = instance.subscription_id;
  for (const auto codec : {Compression::zstd, Compression::lz4, Compression::gzip, Compression::snappy})
    response.accepted_compression_types.push_back(static_cast<int8_t>(codec));
  response.push_interval_ms = static_cast<int32_t>(instance.interval / std::chrono::milliseconds(1));
  response.telemetry_max_bytes = push_bytes_max_;
  response.delta_temporality = true;
  response.requested_metrics = std::move(requested.metrics);
  return response;
}

ErrorCode ClientMetrics::push(const wire::PushTelemetryRequest& request, const Sender& sender, MonotonicTime now) {
  if (is_reserved_instance(request.client_instance_id)) return ErrorCode::INVALID_REQUEST;
  Instance& instance = instance_of(request.client_instance_id, sender, now);
  const ErrorCode error = admit(request, instance, now);
  if (error == ErrorCode::NONE) instance.terminated = request.terminating;
  instance.must_ask_again =
      error == ErrorCode::UNKNOWN_SUBSCRIPTION_ID || error == ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
  return error == ErrorCode::NONE ? take_payload(request) : error;
}

// In Apache Kafka's order: a push in time uses up its interval, even if it is refused for something else.
ErrorCode ClientMetrics::admit(const wire::PushTelemetryRequest& request, Instance& instance, MonotonicTime now) {
  if (instance.terminated) return ErrorCode::INVALID_REQUEST;
  if (now >= instance.may_push_from) {
    instance.may_ask_from = instance.may_push_from = now + instance.interval;
  } else if (!request.terminating) {
    throttled_.add();
    return ErrorCode::THROTTLING_QUOTA_EXCEEDED;
  }
  if (request.subscription_id != instance.subscription_id) {
    unknown_subscriptions_.add();
    return ErrorCode::UNKNOWN_SUBSCRIPTION_ID;
  }
  if (request.compression_type < 0 || request.compression_type > static_cast<int8_t>(Compression::zstd))
    return ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
  return std::ssize(request.metrics) > push_bytes_max_ ? ErrorCode::TELEMETRY_TOO_LARGE : ErrorCode::NONE;
}

ErrorCode ClientMetrics::take_payload(const wire::PushTelemetryRequest& request) {
  size_t bytes = request.metrics.size();
  if (bytes == 0) return ErrorCode::NONE;
  if (const auto codec = static_cast<Compression>(request.compression_type); codec != Compression::none) {
    const auto plain = record::decompress(codec, request.metrics, static_cast<size_t>(push_bytes_max_));
    if (!plain) {
      unreadable_.add();
      // After INVALID_RECORD the Java client never pushes again (KAFKA-21076).
      const bool is_too_large = plain.error().code == ErrorCode::MESSAGE_TOO_LARGE;
      return is_too_large ? ErrorCode::TELEMETRY_TOO_LARGE : ErrorCode::INVALID_RECORD;
    }
    bytes = plain->size();
  }
  accepted_.add();
  accepted_bytes_.add(bytes);
  return ErrorCode::NONE;
}

}  // namespace castellan::client_metrics
