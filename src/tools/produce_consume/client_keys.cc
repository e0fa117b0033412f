// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/client_keys.h"

#include "client/security.h"
#include "common/config/table.h"
#include "tools/admin/lists.h"
#include "tools/exceptions.h"
#include "tools/usage/suggestions.h"

namespace castellan::cli::records {
namespace {

// The brokers' table has the other security settings.
constexpr std::string_view keys_of_clients =
    "acks allow.auto.create.topics auto.commit.interval.ms auto.offset.reset batch.size bootstrap.resolve.timeout.ms "
    "bootstrap.servers buffer.memory buffer.memory.allocation.strategy check.crcs client.dns.lookup client.id "
    "client.rack compression.gzip.level compression.lz4.level compression.type compression.zstd.level "
    "connections.max.idle.ms default.api.timeout.ms delivery.timeout.ms enable.auto.commit enable.idempotence "
    "enable.metrics.push exclude.internal.topics fetch.max.bytes fetch.max.wait.ms fetch.min.bytes group.id "
    "group.instance.id group.protocol group.remote.assignor heartbeat.interval.ms interceptor.classes isolation.level "
    "key.deserializer key.serializer linger.ms max.block.ms max.in.flight.requests.per.connection "
    "max.partition.fetch.bytes max.poll.interval.ms max.poll.records max.request.size metadata.cluster.check.enable "
    "metadata.max.age.ms metadata.max.idle.ms metadata.recovery.rebootstrap.trigger.ms metadata.recovery.strategy "
    "metric.reporters metrics.num.samples metrics.recording.level metrics.sample.window.ms "
    "partition.assignment.strategy partitioner.adaptive.partitioning.enable partitioner.availability.timeout.ms "
    "partitioner.class partitioner.ignore.keys partitioner.rack.aware receive.buffer.bytes reconnect.backoff.max.ms "
    "reconnect.backoff.ms request.timeout.ms retries retry.backoff.max.ms retry.backoff.ms sasl.mechanism "
    "sasl.oauthbearer.header.urlencode security.protocol send.buffer.bytes session.timeout.ms "
    "share.acknowledgement.mode share.acquire.mode socket.connection.setup.timeout.max.ms "
    "socket.connection.setup.timeout.ms transaction.timeout.ms transaction.two.phase.commit.enable transactional.id "
    "value.deserializer value.serializer";

}  // namespace

Result<void> check_client_key(std::string_view key) {
  std::vector<std::string> known = admin::split(keys_of_clients, ' ');
  for (const config::Key& one : config::keys_of(config::Scope::broker)) {
    if (client::is_security_key(one.name)) known.emplace_back(one.name);
  }
  if (std::ranges::contains(known, key) || key.starts_with("config.providers")) return {};
  const bool is_credential = key == "sasl.username" || key == "sasl.password";
  return mistake(
      "{} is no property of the Java client.{}", key,
      is_credential ? " Give the user and the password in sasl.jaas.config." : usage::did_you_mean(key, known));
}

}  // namespace castellan::cli::records
