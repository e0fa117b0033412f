// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/forwarding/version_conversion.h"

#include "protocol/wire/codec.h"
#include "protocol/wire/messages/alter_partition_request.h"
#include "protocol/wire/messages/broker_registration_request.h"

namespace castellan::node {
namespace {

// A controller that lacks version 4 cannot handle a feature whose lowest level is 0.
void adapt(wire::BrokerRegistrationRequest& request, int16_t version) {
  if (version >= 4) return;
  std::erase_if(request.features, [](const auto& feature) { return feature.min_supported_version == 0; });
}

// Version 3 has replaced the ISR's field (KIP-903).
void adapt(wire::AlterPartitionRequest& request, int16_t version) {
  if (version >= 3) return;
  for (auto& topic : request.topics) {
    for (auto& partition : topic.partitions) {
      for (const auto& member : partition.new_isr_with_epochs) partition.new_isr.push_back(member.broker_id);
      partition.new_isr_with_epochs.clear();
    }
  }
}

template <class Message>
void adapt_if_is(const wire::MessageInfo& info, void* message, int16_t version) {
  if (&info == &Message::info()) adapt(*static_cast<Message*>(message), version);
}

Result<Bytes> convert_message(const wire::MessageInfo& info, VersionedBody body, int16_t version) {
  if (version == body.version) return std::move(body.bytes);
  const auto message = info.create();
  wire::Reader reader(body.bytes, wire::DecodeMode::LENIENT);
  TRY_VOID(wire::decode_message(info, message.get(), body.version, reader));
  adapt_if_is<wire::BrokerRegistrationRequest>(info, message.get(), version);
  adapt_if_is<wire::AlterPartitionRequest>(info, message.get(), version);
  wire::Writer writer;
  TRY_VOID(wire::encode_message(info, message.get(), version, writer));
  return writer.take_bytes();
}

}  // namespace

Result<VersionedBody> convert_request(const wire::ApiInfo& api, VersionedBody request,
                                      const wire::NodeApiVersions& served) {
  const auto version = served.latest_usable_version(static_cast<int16_t>(api.key), {api.valid.first, request.version});
  if (!version)
    return fail(ErrorCode::UNSUPPORTED_VERSION, "it serves no version from {} to {}", api.valid.first, request.version);
  TRY(Bytes bytes, convert_message(*api.request, std::move(request), *version));
  return VersionedBody{*version, std::move(bytes)};
}

Result<Bytes> convert_response(const wire::ApiInfo& api, VersionedBody response, int16_t version) {
  return convert_message(*api.response, std::move(response), version);
}

}  // namespace castellan::node
