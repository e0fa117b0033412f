// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/settings.h"

#include <charconv>

#include "auth/java_compat/providers.h"
#include "client/endpoint.h"
#include "client/records/property_reader.h"
#include "client/security.h"
#include "common/base/upper_case.h"
#include "system/io/posix/dialer.h"

namespace castellan::client::records {

namespace {

std::vector<io::Endpoint> read_bootstrap(PropertyReader& read) {
  if (!read.text("bootstrap.servers")) {
    read.refuse("Missing required configuration \"bootstrap.servers\" which has no default value.");
  }
  const bool resolve_later = read.int64("bootstrap.resolve.timeout.ms", 0) > 0;
  std::vector<io::Endpoint> endpoints;
  for (const std::string& url : read.list("bootstrap.servers")) {
    const auto endpoint = parse_endpoint(url);
    if (!endpoint) read.refuse("Invalid url in bootstrap.servers: " + url);
    if (endpoint && (resolve_later || io::resolve_host(endpoint->host))) endpoints.push_back(*endpoint);
  }
  if (endpoints.empty()) read.refuse("No resolvable bootstrap urls given in bootstrap.servers");
  return endpoints;
}

// The last to read: what is wrong with any key is its error.
Result<ClientSettings> read_client(PropertyReader& read, const config::ConfigMap& properties, const std::string& name) {
  for (const char* key : {"interceptor.classes", "metric.reporters", "security.providers"}) {
    for (const std::string& given : read.list(key)) {
      if (given != "org.apache.kafka.common.metrics.JmxReporter") read.refuse_class(key, given);
    }
  }
  read.choice("client.dns.lookup", 0, {"use_all_dns_ips", "resolve_canonical_bootstrap_servers_only"});
  ClientSettings client;
  client.client_id = read.text("client.id").value_or(name);
  client.rack = read.text("client.rack").value_or("");
  client.request_timeout = Milliseconds(read.int32("request.timeout.ms", 30'000));
  client.connect_timeout = read.time("socket.connection.setup.timeout.ms", 10'000);
  client.metadata_max_age = read.time("metadata.max.age.ms", 300'000);
  client.retry = {read.time("retry.backoff.ms", 100), read.time("retry.backoff.max.ms", 1000)};
  client.reconnect = {read.time("reconnect.backoff.ms", 50),
                      read.time("reconnect.backoff.max.ms", read.int64("reconnect.backoff.ms", 1000))};
  client.send_buffer = read.int32("send.buffer.bytes", -1, -1);
  client.receive_buffer = read.int32("receive.buffer.bytes", -1, -1);
  client.bootstrap = read_bootstrap(read);
  TRY_VOID(read.verdict());
  TRY(client.make_transport, transport_of(properties));
  return client;
}

// It is on by default, but gives way to keys that rule it out unless it is asked for.
bool read_idempotence(PropertyReader& read, const ProducerSettings& settings) {
  if (!read.flag("enable.idempotence", true)) return false;
  if (read.text("enable.idempotence")) {
    if (settings.retries == 0) read.refuse("Must set retries to non-zero when using the idempotent producer.");
    if (settings.acks != -1) {
      read.refuse(
          "Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee idempotence.");
    }
  }
  if (settings.in_flight_max > 5) {
    read.refuse(
        fmt::format("To use the idempotent producer, max.in.flight.requests.per.connection must be set to at most 5. "
                    "Current value is {}.",
                    settings.in_flight_max));
  }
  return settings.retries != 0 && settings.acks == -1;
}

void read_partitioning(PropertyReader& read, ProducerSettings& settings) {
  for (const std::string& name : read.list("partitioner.class")) {
    settings.round_robin = name == "org.apache.kafka.clients.producer.RoundRobinPartitioner";
    if (!settings.round_robin) read.refuse_class("partitioner.class", name);
  }
  settings.ignore_keys = read.flag("partitioner.ignore.keys", false);
  settings.adaptive = read.flag("partitioner.adaptive.partitioning.enable", true);
  settings.rack_aware = read.flag("partitioner.rack.aware", false);
  settings.availability_timeout = read.time("partitioner.availability.timeout.ms", 0);
}

// ISO 8601 as java.time.Duration has it, and not below zero: P2DT3H4M5.5S.
std::optional<Milliseconds> parse_period(std::string_view text) {
  if (!text.starts_with('P') || text.size() == 1 || text.ends_with('T')) return std::nullopt;
  text.remove_prefix(1);
  double seconds = 0;
  const auto take = [&](char unit, double length) {
    double count = 0;
    const auto [stop, error] = std::from_chars(text.begin(), text.end(), count, std::chars_format::fixed);
    if (error != std::errc() || stop == text.end() || *stop != unit) return;
    seconds += count * length;
    text = {stop + 1, text.end()};
  };
  take('D', 86'400);
  if (text.starts_with('T')) {
    text.remove_prefix(1);
    take('H', 3600);
    take('M', 60);
    take('S', 1);
  }
  if (!text.empty() || !(seconds >= 0)) return std::nullopt;
  return Milliseconds(static_cast<int64_t>(std::min(seconds, 1e12) * 1000));
}

void read_reset(PropertyReader& read, ConsumerSettings& settings) {
  constexpr std::string_view by_duration = "by_duration:";
  const std::string given = read.text("auto.offset.reset").value_or("latest");
  const auto period =
      given.starts_with(by_duration) ? parse_period(upper_case(given.substr(by_duration.size()))) : std::nullopt;
  if (period) {
    settings.reset = OffsetReset::by_duration;
    settings.reset_duration = *period;
  } else if (given == "earliest" || given == "none") {
    settings.reset = given == "none" ? OffsetReset::none : OffsetReset::earliest;
  } else if (given != "latest") {
    read.refuse_value("auto.offset.reset",
                      fmt::format("Invalid value `{}` for configuration auto.offset.reset. The value must be either "
                                  "'earliest', 'latest', 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'.",
                                  given));
  }
}

void refuse_keys(PropertyReader& read, std::string_view when, std::initializer_list<std::string_view> keys) {
  std::string given;
  for (const std::string_view key : keys) {
    if (!read.list(key).empty()) given.append(given.empty() ? "" : ", ").append(key);
  }
  if (!given.empty()) read.refuse(fmt::format("{} cannot be set when {}", given, when));
}

GroupProtocol read_protocol(PropertyReader& read, bool shares) {
  if (shares) {
    refuse_keys(read, "using a share group.",
                {"auto.offset.reset", "enable.auto.commit", "group.instance.id", "isolation.level",
                 "partition.assignment.strategy", "interceptor.classes", "session.timeout.ms", "heartbeat.interval.ms",
                 "group.protocol", "group.remote.assignor"});
    return GroupProtocol::share;
  }
  const std::string name = upper_case(read.text("group.protocol").value_or("classic"));
  if (name == "CONSUMER") {
    refuse_keys(read, "group.protocol=CONSUMER",
                {"partition.assignment.strategy", "heartbeat.interval.ms", "session.timeout.ms",
                 "share.acknowledgement.mode", "share.acquire.mode"});
    return GroupProtocol::consumer;
  }
  if (name != "CLASSIC")
    read.refuse_value("group.protocol", "String must be one of (case insensitive): CONSUMER, CLASSIC");
  refuse_keys(read, "group.protocol=CLASSIC",
              {"group.remote.assignor", "share.acknowledgement.mode", "share.acquire.mode"});
  return GroupProtocol::classic;
}

void read_membership(PropertyReader& read, ConsumerSettings& settings) {
  settings.group_id = read.text("group.id").value_or("");
  if (read.text("group.id") == "") read.refuse("The configured group.id should not be an empty string or whitespace.");
  settings.instance_id = read.non_empty("group.instance.id");
  settings.remote_assignor = read.text("group.remote.assignor");
  for (const std::string& name : read.list("partition.assignment.strategy")) {
    const auto assignor = assignor_of_class(name);
    if (!assignor) read.refuse_class("partition.assignment.strategy", name);
    settings.assignors.push_back(assignor.value_or(Assignor::range));
  }
  if (settings.assignors.empty()) settings.assignors = {Assignor::range, Assignor::cooperative_sticky};
  settings.session_timeout_ms = read.int32("session.timeout.ms", 45'000);
  settings.rebalance_timeout_ms = read.int32("max.poll.interval.ms", 300'000, 1);
  settings.heartbeat_interval = Milliseconds(read.int32("heartbeat.interval.ms", 3000));
  if (settings.heartbeat_interval.count() >= settings.session_timeout_ms) {
    read.refuse("Heartbeat must be set lower than the session timeout");
  }
}

}  // namespace

Result<ProducerSettings> read_producer_settings(const config::ConfigMap& properties) {
  TRY(const auto resolved, java_compat::resolve_providers(properties));
  PropertyReader read(resolved);
  ProducerSettings settings;
  constexpr int16_t acks[] = {-1, -1, 0, 1};
  settings.acks = acks[read.choice("acks", 0, {"all", "-1", "0", "1"})];
  settings.retries = read.int32("retries", INT32_MAX);
  settings.in_flight_max = read.int32("max.in.flight.requests.per.connection", 5, 1);
  settings.batch_size = read.int32("batch.size", 16'384);
  settings.request_size_max = read.int32("max.request.size", 1 << 20);
  settings.buffer_memory = read.int64("buffer.memory", 32 << 20);
  const size_t codec = read.choice("compression.type", 0, {"none", "gzip", "snappy", "lz4", "zstd"});
  const int levels[] = {0, read.int32("compression.gzip.level", -1, -1, 9), 0,
                        read.int32("compression.lz4.level", 9, 1, 17),
                        read.int32("compression.zstd.level", 3, -131'072, 22)};
  settings.compression = static_cast<record::Compression>(codec);
  settings.compression_level = levels[codec];
  settings.linger = read.time("linger.ms", 5);
  settings.max_block = read.time("max.block.ms", 60'000);
  read_partitioning(read, settings);
  settings.idempotent = read_idempotence(read, settings);
  settings.transactional_id = read.non_empty("transactional.id");
  settings.transaction_timeout_ms = read.int32("transaction.timeout.ms", 60'000);
  if (settings.transactional_id && !settings.idempotent)
    read.refuse("Cannot set a transactional.id without also enabling idempotence.");
  if (read.flag("transaction.two.phase.commit.enable", false)) {
    read.refuse_value("transaction.two.phase.commit.enable",
                      "This tool commits its transactions itself: remove the key.");
  }
  settings.delivery_timeout = Milliseconds(read.int32("delivery.timeout.ms", 120'000));
  TRY(settings.client, read_client(read, properties, "producer-" + settings.transactional_id.value_or("1")));
  const Milliseconds one_attempt = settings.linger + settings.client.request_timeout;
  if (settings.delivery_timeout < one_attempt && read.text("delivery.timeout.ms")) {
    return fail(ErrorCode::INVALID_CONFIG,
                "delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms");
  }
  settings.delivery_timeout = std::max(settings.delivery_timeout, one_attempt);
  return settings;
}

Result<ConsumerSettings> read_consumer_settings(const config::ConfigMap& properties, bool shares) {
  TRY(const auto resolved, java_compat::resolve_providers(properties));
  PropertyReader read(resolved);
  ConsumerSettings settings;
  settings.protocol = read_protocol(read, shares);
  read_membership(read, settings);
  read_reset(read, settings);
  settings.auto_commit = read.flag("enable.auto.commit", true) && !settings.group_id.empty();
  settings.auto_commit_interval = Milliseconds(read.int32("auto.commit.interval.ms", 5000));
  settings.api_timeout = Milliseconds(read.int32("default.api.timeout.ms", 60'000));
  settings.read_committed = read.choice("isolation.level", 1, {"read_committed", "read_uncommitted"}) == 0;
  settings.check_crcs = read.flag("check.crcs", true);
  settings.exclude_internal_topics = read.flag("exclude.internal.topics", true);
  settings.create_topics = read.flag("allow.auto.create.topics", true);
  settings.acquire_exactly =
      read.choice("share.acquire.mode", 0, {"batch_optimized", "record_limit", "BATCH_OPTIMIZED", "RECORD_LIMIT"}) %
          2 ==
      1;
  settings.poll_records_max = read.int32("max.poll.records", 500, 1);
  settings.fetch_bytes_min = read.int32("fetch.min.bytes", 1);
  settings.fetch_bytes_max = read.int32("fetch.max.bytes", 50 << 20);
  settings.partition_bytes_max = read.int32("max.partition.fetch.bytes", 1 << 20);
  settings.fetch_wait_ms = read.int32("fetch.max.wait.ms", 500);
  TRY(settings.client,
      read_client(read, properties,
                  fmt::format("consumer-{}-{}", settings.group_id, settings.instance_id.value_or("1"))));
  return settings;
}

}  // namespace castellan::client::records
