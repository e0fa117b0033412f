// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Records of the metadata log, and of tiered storage's, which have the same frame (protocol/wire/record_frame.h). What stands for a record that
// cannot be read is Kafka's wording: scripts look for it.

#include "tools/dump_log/decoder.h"
#include "tools/dump_log/json_text.h"
#include "common/config/alter.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/json.h"
#include "protocol/wire/messages/config_record.h"
#include "protocol/wire/record_frame.h"

namespace castellan::cli {
namespace {

using wire::MessageInfo;

const MessageInfo* find_record(std::string_view topic, uint32_t type) {
  for (const MessageInfo* info : wire::all_messages()) {
    if (info->type == wire::MessageType::METADATA && info->topic == topic && static_cast<uint32_t>(info->key) == type) return info;
  }
  return nullptr;
}

// Dumps end up in tickets.
void hide_password(wire::ConfigRecord& record) {
  constexpr auto broker = config::ResourceType::BROKER;
  if (record.value && record.resource_type == static_cast<int8_t>(broker)) record.value = config::loggable_value(broker, record.name, *record.value);
}

class FramedRecordDecoder final : public RecordDecoder {
 public:
  // `place`: what comes before the offset of a record that cannot be read.
  FramedRecordDecoder(std::string_view topic, std::string_view place) : topic_(topic), place_(place) {}

  Result<RecordText> read(const record::Record& record) const override {
    RecordText text;
    const auto json = decode(record.value.value_or(BytesView()), text.reason);
    text.payload = json ? *json : fmt::format("Error at {}{}, skipping. {}", place_, record.offset, json.error().message);
    return text;
  }

 private:
  Result<std::string> decode(BytesView value, std::string& reason) const {
    const auto bad = [](std::string message) { return unexpected({ErrorCode::INVALID_REQUEST, std::move(message)}); };
    wire::Reader reader(value);
    uint32_t frame = 0, type = 0, version = 0;
    if (!reader.get_varint(frame)) return bad("Error while reading frame version");
    if (frame == 0) {
      return bad("Could not deserialize metadata record with frame version 0. Note that upgrades from the preview release of KRaft in 2.8 to newer versions are not "
                 "supported.");
    }
    if (frame != 1) return bad(fmt::format("Could not deserialize metadata record due to unknown frame version {}(only frame version 1 is supported)", frame));
    if (!reader.get_varint(type)) return bad("Error while reading type");
    if (!reader.get_varint(version)) return bad("Error while reading version");
    if (version > INT16_MAX) return bad("Value for version was too large.");
    const MessageInfo* info = find_record(topic_, type);
    if (info == nullptr) return bad(fmt::format("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id {}", type));
    // A later version begins with what the newest known one has; where it does not end there, bytes are left.
    const int16_t known = std::min(static_cast<int16_t>(version), info->valid.last);
    const auto message = info->create();
    if (auto decoded = wire::decode_message(*info, message.get(), known, reader); !decoded) {
      reason = decoded.error().message;
      return bad(fmt::format("Failed to deserialize record with type {}", type));
    }
    if (reader.remaining() > 0) return bad(fmt::format("Found {} byte(s) of garbage after {}", reader.remaining(), type));
    if (info == &wire::ConfigRecord::info()) hide_password(*static_cast<wire::ConfigRecord*>(message.get()));
    nlohmann::ordered_json json;
    json["type"] = wire::upper_snake_case(info->name);
    json["version"] = version;
    TRY(json["data"], wire::message_to_json(*info, message.get(), known));
    return json_text(json);
  }

  std::string_view topic_;
  std::string_view place_;
};

}  // namespace

std::unique_ptr<RecordDecoder> make_metadata_decoder() { return std::make_unique<FramedRecordDecoder>("__cluster_metadata", ""); }
std::unique_ptr<RecordDecoder> make_remote_metadata_decoder() { return std::make_unique<FramedRecordDecoder>("__remote_log_metadata", "offset "); }

}  // namespace castellan::cli
