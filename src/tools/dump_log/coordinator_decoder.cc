// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Records of the coordinators' topics: the key is an int16 type and a message, the value an int16 version and a message. What stands for a
// record that cannot be read is Kafka's wording: scripts look for it.

#include "tools/dump_log/decoder.h"
#include "tools/dump_log/json_text.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/json.h"
#include "protocol/wire/messages/consumer_protocol_assignment.h"
#include "protocol/wire/messages/consumer_protocol_subscription.h"
#include "protocol/wire/messages/group_metadata_value.h"
#include "protocol/wire/messages/transaction_log_value.h"
#include "protocol/wire/record_frame.h"

namespace castellan::cli {
namespace {

using OrderedJson = nlohmann::ordered_json;
using wire::MessageInfo;
using wire::MessageType;

const MessageInfo* find_part(std::string_view topic, MessageType part, int16_t type) {
  for (const MessageInfo* info : wire::all_messages()) {
    if (info->type == part && info->topic == topic && info->key == type) return info;
  }
  return nullptr;
}

// The members' subscriptions and assignments are messages of the consumers, of a version of their own. What is none stays as it is.
template <class Message>
void open_in_place(OrderedJson& json, const Bytes& bytes) {
  if (bytes.size() < 2) return;
  const auto version = std::min(load_big_endian<int16_t>(bytes.data()), Message::info().valid.last);
  wire::Reader reader(BytesView(bytes).subspan(2));
  const auto message = wire::decode_as<Message>(version, reader);
  if (!message) return;
  if (auto opened = wire::to_json(*message, version)) json = std::move(*opened);
}

void open_members(OrderedJson& json, const wire::GroupMetadataValue& group) {
  if (group.protocol_type != "consumer") return;
  for (size_t i = 0; i < group.members.size(); ++i) {
    open_in_place<wire::ConsumerProtocolSubscription>(json["members"][i]["subscription"], group.members[i].subscription);
    open_in_place<wire::ConsumerProtocolAssignment>(json["members"][i]["assignment"], group.members[i].assignment);
  }
}

std::string transaction_status(int8_t number) {
  constexpr std::string_view names[] = {"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort", "Dead", "PrepareEpochFence"};
  return number >= 0 && static_cast<size_t>(number) < std::size(names) ? std::string(names[number]) : std::to_string(number);
}

Result<OrderedJson> part_json(const MessageInfo& info, int16_t version, BytesView bytes, void* message) {
  wire::Reader reader(bytes);
  TRY_VOID(wire::decode_message(info, message, version, reader));
  return wire::message_to_json(info, message, version);
}

class CoordinatorDecoder final : public RecordDecoder {
 public:
  explicit CoordinatorDecoder(std::string_view topic) : topic_(topic) {}

  Result<RecordText> read(const record::Record& record) const override {
    if (!record.key) return fail(ErrorCode::INVALID_REQUEST, "the record at offset {} has no key, as the records of {} have", record.offset, topic_);
    RecordText text;
    const auto bad = [&](std::string_view why) {
      text.key = fmt::format("Error at offset {}, skipping. {}", record.offset, why);
      return text;
    };
    const auto type = wire::coordinator_number(*record.key);
    if (!type) return bad("Could not read version from key's buffer.");
    const MessageInfo* key = find_part(topic_, MessageType::COORDINATOR_KEY, *type);
    if (key == nullptr) {
      text.key = fmt::format("Unknown record type {} at offset {}, skipping.", *type, record.offset);
      return text;
    }
    const auto key_json = open(*key, 0, record.key->subspan(2), text.reason);
    if (!key_json) return bad("Could not read record with version 0 from key's buffer due to: null.");
    std::string payload = "<DELETE>";
    if (record.value) {
      const auto version = wire::coordinator_number(*record.value);
      if (!version) return bad("Could not read version from value's buffer.");
      const MessageInfo* value = find_part(topic_, MessageType::COORDINATOR_VALUE, *type);
      if (value == nullptr || !value->valid.contains(*version)) return bad(fmt::format("Found an unknown record version {} for {} type", *version, *type));
      const auto value_json = open(*value, *version, record.value->subspan(2), text.reason);
      if (!value_json) return bad(fmt::format("Could not read record with version {} from value's buffer due to: null.", *version));
      payload = json_text({{"version", std::to_string(*version)}, {"data", *value_json}});
    }
    text.key = json_text({{"type", std::to_string(*type)}, {"data", *key_json}});
    text.payload = std::move(payload);
    return text;
  }

 private:
  static std::optional<OrderedJson> open(const MessageInfo& info, int16_t version, BytesView bytes, std::string& reason) {
    const auto message = info.create();
    auto json = part_json(info, version, bytes, message.get());
    if (!json) {
      reason = json.error().message;
      return std::nullopt;
    }
    if (&info == &wire::GroupMetadataValue::info()) open_members(*json, *static_cast<const wire::GroupMetadataValue*>(message.get()));
    if (&info == &wire::TransactionLogValue::info())
      (*json)["transactionStatus"] = transaction_status(static_cast<const wire::TransactionLogValue*>(message.get())->transaction_status);
    return std::move(*json);
  }

  std::string_view topic_;
};

}  // namespace

std::unique_ptr<RecordDecoder> make_coordinator_decoder(std::string_view topic) { return std::make_unique<CoordinatorDecoder>(topic); }

Result<std::string> coordinator_record_json(std::string_view topic, int16_t first_type, int16_t last_type, const record::Record& record) {
  if (!record.key) return "";
  TRY(const int16_t type, wire::coordinator_number(*record.key));
  const MessageInfo* key = find_part(topic, MessageType::COORDINATOR_KEY, type);
  const MessageInfo* value = find_part(topic, MessageType::COORDINATOR_VALUE, type);
  if (key == nullptr || value == nullptr || type < first_type || type > last_type) return "";
  TRY(const auto key_json, part_json(*key, 0, record.key->subspan(2), key->create().get()));
  std::string value_text = "null";
  if (record.value) {
    TRY(const int16_t version, wire::coordinator_number(*record.value));
    TRY(const auto value_json, part_json(*value, version, record.value->subspan(2), value->create().get()));
    value_text = fmt::format(R"({{"version":{},"data":{}}})", version, json_text(value_json));
  }
  return fmt::format(R"({{"key":{{"type":{},"data":{}}},"value":{}}})", type, json_text(key_json), value_text);
}

}  // namespace castellan::cli
