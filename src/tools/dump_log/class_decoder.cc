// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keys and values of any topic, as the classes that come with Kafka read them: text, numbers, or bytes.

#include "tools/dump_log/decoder.h"
#include "common/config/alter.h"
#include "metadata/image/metadata_record.h"
#include "protocol/wire/utf8.h"

namespace castellan::cli {
namespace {

using ReadBytes = Result<std::string> (*)(BytesView);

template <class Number>
Result<std::string> read_number(BytesView bytes) {
  if (bytes.size() != sizeof(Number)) return fail(ErrorCode::INVALID_REQUEST, "{} bytes are no number of {}", bytes.size(), sizeof(Number));
  return std::to_string(load_big_endian<Number>(bytes.data()));
}

// nullptr: there is no such class.
ReadBytes reader_of(std::string_view name) {
  constexpr std::string_view package = "org.apache.kafka.tools.api.";
  if (name.starts_with(package)) name.remove_prefix(package.size());
  if (name == "StringDecoder") return [](BytesView bytes) -> Result<std::string> { return wire::replace_bad_utf8(bytes); };
  if (name == "IntegerDecoder") return read_number<int32_t>;
  if (name == "LongDecoder") return read_number<int64_t>;
  if (name == "DefaultDecoder") return [](BytesView bytes) -> Result<std::string> { return fmt::format("{:02x}", fmt::join(bytes, "")); };
  return nullptr;
}

// The metadata log is dumped without its decoder too.
bool sets_a_password(BytesView value) {
  constexpr auto broker = config::ResourceType::BROKER;
  if (value.size() < 2 || value[1] != wire::ConfigRecord::info().key) return false;
  const auto record = image::decode_metadata_record(value);
  const auto* setting = record ? std::get_if<wire::ConfigRecord>(&record->message) : nullptr;
  return setting && setting->value && setting->resource_type == static_cast<int8_t>(broker) &&
         config::loggable_value(broker, setting->name, *setting->value) != *setting->value;
}

class ClassDecoder final : public RecordDecoder {
 public:
  ClassDecoder(ReadBytes key, ReadBytes value) : key_(key), value_(value) {}

  Result<RecordText> read(const record::Record& record) const override {
    RecordText text;
    if (record.key) {
      TRY(text.key, key_(*record.key));
    }
    if (!record.key && record.value && sets_a_password(*record.value)) {
      text.payload = "[hidden]";
    } else if (record.value) {
      TRY(text.payload, value_(*record.value));
    }
    return text;
  }

 private:
  ReadBytes key_;
  ReadBytes value_;
};

}  // namespace

Result<std::unique_ptr<RecordDecoder>> make_class_decoder(std::string_view key_class, std::string_view value_class) {
  const ReadBytes key = reader_of(key_class), value = reader_of(value_class);
  if (key == nullptr || value == nullptr) {
    return fail(ErrorCode::INVALID_REQUEST, "there is no decoder class {}: org.apache.kafka.tools.api.StringDecoder, IntegerDecoder, LongDecoder and DefaultDecoder are known",
                key == nullptr ? key_class : value_class);
  }
  return std::make_unique<ClassDecoder>(key, value);
}

}  // namespace castellan::cli
