// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the properties of a Java producer or consumer say, with that client's defaults for the keys that are not set.
// Keys that it does not know are passed over, as it does; one that names a Java class which is not built in is refused.
//
// Errors: INVALID_CONFIG, naming key and value. Reading resolves the bootstrap names and opens the key stores.

#pragma once

#include <optional>

#include "client/records/assignors.h"
#include "common/base/backoff.h"
#include "common/config/properties.h"
#include "protocol/record/batch.h"
#include "system/io/channel.h"
#include "system/io/transport.h"

namespace castellan::client::records {

using Milliseconds = std::chrono::milliseconds;

// A pause that doubles with each failure in a row.
struct Backoff {
  Milliseconds first{};
  Milliseconds longest{};

  Milliseconds after(int64_t failures) const { return exponential_backoff<Milliseconds>(failures - 1, first, longest); }
};

struct ClientSettings {
  std::vector<io::Endpoint> bootstrap;
  std::string client_id;
  std::string rack;
  io::ClientTransportFactory make_transport;
  Milliseconds request_timeout{};
  Milliseconds connect_timeout{};
  Milliseconds metadata_max_age{};
  Backoff retry;
  Backoff reconnect;
  int32_t send_buffer = -1;  // bytes; -1 leaves it to the system
  int32_t receive_buffer = -1;
};

struct ProducerSettings {
  ClientSettings client;
  int16_t acks = -1;
  bool idempotent = true;
  int32_t retries = 0;
  size_t in_flight_max = 0;
  size_t batch_size = 0;
  size_t request_size_max = 0;
  size_t buffer_memory = 0;
  record::Compression compression = record::Compression::none;
  int compression_level = 0;
  Milliseconds linger{};
  Milliseconds delivery_timeout{};
  Milliseconds max_block{};
  bool round_robin = false;
  bool ignore_keys = false;
  bool adaptive = true;
  bool rack_aware = false;
  Milliseconds availability_timeout{};  // zero: none
  std::optional<std::string> transactional_id;
  int32_t transaction_timeout_ms = 0;
};

enum class OffsetReset : uint8_t { earliest, latest, none, by_duration };
enum class GroupProtocol : uint8_t { classic, consumer, share };

struct ConsumerSettings {
  ClientSettings client;
  std::string group_id;
  GroupProtocol protocol = GroupProtocol::classic;
  std::optional<std::string> instance_id;
  std::optional<std::string> remote_assignor;
  std::vector<Assignor> assignors;
  int32_t session_timeout_ms = 0;
  int32_t rebalance_timeout_ms = 0;  // max.poll.interval.ms
  Milliseconds heartbeat_interval{};
  bool auto_commit = true;
  Milliseconds auto_commit_interval{};
  Milliseconds api_timeout{};
  OffsetReset reset = OffsetReset::latest;
  Milliseconds reset_duration{};
  bool read_committed = false;
  bool check_crcs = true;
  bool exclude_internal_topics = true;
  bool create_topics = true;
  bool acquire_exactly = false;  // share.acquire.mode=record_limit
  int32_t poll_records_max = 0;
  int32_t fetch_bytes_min = 0;
  int32_t fetch_bytes_max = 0;
  int32_t partition_bytes_max = 0;
  int32_t fetch_wait_ms = 0;
};

Result<ProducerSettings> read_producer_settings(const config::ConfigMap& properties);
// `shares`: of a member of a share group.
Result<ConsumerSettings> read_consumer_settings(const config::ConfigMap& properties, bool shares = false);

}  // namespace castellan::client::records
