// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/image/partition_record_bytes.h"

#include "common/base/varint.h"

namespace castellan::image {

namespace {

constexpr uint8_t frame_version = 1;
constexpr uint8_t record_type = 3;

template <class T>
uint8_t* put(uint8_t* to, T value) {
  store_big_endian(to, value);
  return to + sizeof(T);
}

uint8_t* put(uint8_t* to, const Uuid& id) { return put(put(to, id.high), id.low); }

uint8_t* put(uint8_t* to, std::span<const NodeId> nodes) {
  to += put_varint(to, nodes.size() + 1);
  for (NodeId node : nodes) to = put(to, node.value);
  return to;
}

uint8_t* put_tagged(uint8_t* to, uint8_t tag, std::span<const NodeId> nodes) {
  *to++ = tag;
  to += put_varint(to, varint_size(nodes.size() + 1) + 4 * nodes.size());
  return put(to, nodes);
}

}  // namespace

BytesView PartitionRecordBytes::of(const PartitionKey& key, const Partition& partition) {
  const auto replicas = partition.replicas(), isr = partition.isr(), removing = partition.removing(), adding = partition.adding();
  const auto elr = with_elr_ ? partition.elr() : std::span<const NodeId>();
  const auto last_known_elr = with_elr_ ? partition.last_known_elr() : std::span<const NodeId>();
  // 4 bytes for each node, 16 for each directory, and less than 128 for all else.
  const size_t nodes = replicas.size() + isr.size() + removing.size() + adding.size() + elr.size() + last_known_elr.size();
  const size_t most = 128 + 4 * nodes + 16 * replicas.size();
  if (memory_.size() < most) memory_.resize(most);

  uint8_t* to = memory_.data();
  *to++ = frame_version;
  *to++ = record_type;
  *to++ = static_cast<uint8_t>(record_version_);
  to = put(to, key.partition);
  to = put(to, key.topic.value);
  to = put(to, replicas);
  to = put(to, isr);
  to = put(to, removing);
  to = put(to, adding);
  to = put(to, partition.leader().value);
  to = put(to, partition.leader_epoch().value);
  to = put(to, partition.partition_epoch());
  if (record_version_ >= 1) {
    to += put_varint(to, replicas.size() + 1);
    for (size_t i = 0; i < replicas.size(); ++i) to = put(to, partition.directory(i).value);
  }
  const bool recovering = partition.recovery() != LeaderRecoveryState::RECOVERED;
  *to++ = static_cast<uint8_t>(recovering + !elr.empty() + !last_known_elr.empty());  // tagged fields, by rising tag
  if (recovering) {
    *to++ = 0;
    *to++ = 1;
    *to++ = static_cast<uint8_t>(partition.recovery());
  }
  if (!elr.empty()) to = put_tagged(to, 1, elr);
  if (!last_known_elr.empty()) to = put_tagged(to, 2, last_known_elr);
  return {memory_.data(), to};
}

}  // namespace castellan::image
