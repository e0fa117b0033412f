// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/consumer_protocol.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/consumer_protocol_subscription.h"

namespace castellan::client::records {

namespace {

constexpr int16_t consumer_protocol_version = 3;
constexpr size_t generation_size = sizeof(int32_t);

// Empty for a name that is too long for any request; the broker has refused such a topic before.
Bytes with_version(const wire::MessageInfo& info, const void* message) {
  wire::Writer writer;
  writer.put(consumer_protocol_version);
  return wire::encode_message(info, message, consumer_protocol_version, writer) ? writer.take_bytes() : Bytes();
}

// Later versions only add fields at the end.
Result<void> read_with_version(const wire::MessageInfo& info, void* message, BytesView bytes) {
  wire::Reader reader(bytes);
  int16_t version = 0;
  reader.get(version);
  return wire::decode_message(info, message, std::min(version, consumer_protocol_version), reader);
}

template <class Entry>
void list_into(std::vector<Entry>& entries, const Partitions& partitions) {
  for (const auto& [topic, index] : partitions) entry_of(entries, &Entry::topic, topic).partitions.push_back(index);
}

template <class Entry>
Partitions listed_in(const std::vector<Entry>& entries) {
  Partitions partitions;
  for (const Entry& entry : entries) {
    for (const int32_t index : entry.partitions) partitions.insert({entry.topic, index});
  }
  return partitions;
}

// The eager sticky assignor's user data is an assignment without the version before it, and with the generation in the
// place of its last field.
void read_sticky_data(BytesView data, Subscription& subscription) {
  Bytes as_assignment(sizeof(int16_t) + data.size());
  std::copy(data.begin(), data.end() - generation_size, as_assignment.begin() + sizeof(int16_t));
  subscription.owned = decode_assignment(as_assignment).value_or(Partitions());
}

}  // namespace

Bytes encode_subscription(Assignor assignor, const Subscription& subscription, const Partitions& held,
                          const std::string& rack) {
  wire::ConsumerProtocolSubscription message{.topics = {subscription.topics.begin(), subscription.topics.end()},
                                             .generation_id = subscription.generation};
  list_into(message.owned_partitions, held);
  if (!rack.empty()) message.rack_id = rack;
  if (assignor == Assignor::sticky || assignor == Assignor::cooperative_sticky) {
    Bytes data = assignor == Assignor::sticky
                     ? to_bytes(BytesView(encode_assignment(subscription.owned)).subspan(sizeof(int16_t)))
                     : Bytes(generation_size);
    store_big_endian(&data[data.size() - generation_size], subscription.generation);
    message.user_data = std::move(data);
  }
  return with_version(wire::ConsumerProtocolSubscription::info(), &message);
}

Result<Subscription> decode_subscription(Assignor assignor, BytesView bytes) {
  wire::ConsumerProtocolSubscription message;
  TRY_VOID(read_with_version(wire::ConsumerProtocolSubscription::info(), &message, bytes));
  Subscription subscription{
      {message.topics.begin(), message.topics.end()}, listed_in(message.owned_partitions), message.generation_id};
  if (message.user_data && message.user_data->size() >= generation_size) {
    const BytesView data = *message.user_data;
    if (subscription.generation < 0)
      subscription.generation = load_big_endian<int32_t>(data.last(generation_size).data());
    if (assignor == Assignor::sticky) read_sticky_data(data, subscription);
  }
  return subscription;
}

Bytes encode_assignment(const Partitions& partitions) {
  wire::ConsumerProtocolAssignment message;
  list_into(message.assigned_partitions, partitions);
  return with_version(wire::ConsumerProtocolAssignment::info(), &message);
}

Result<Partitions> decode_assignment(BytesView bytes) {
  if (bytes.empty()) return Partitions();
  wire::ConsumerProtocolAssignment message;
  TRY_VOID(read_with_version(wire::ConsumerProtocolAssignment::info(), &message, bytes));
  return listed_in(message.assigned_partitions);
}

}  // namespace castellan::client::records
