// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Every message in every version against the bytes and the JSON that Apache Kafka's own classes wrote
// (test/golden/wire), and against damage to those bytes.

#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <fstream>
#include <set>

#include "common/base/prng.h"
#include "common/base/sanitized.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/json.h"

namespace castellan::wire {
namespace golden_test {

struct Vector {
  const MessageInfo* info;
  int16_t version;
  std::string name;
  Bytes bytes;
  std::string json;
};

Bytes from_hex(std::string_view text) {
  const auto digit = [](char c) { return static_cast<uint8_t>(c <= '9' ? c - '0' : c - 'a' + 10); };
  Bytes bytes;
  for (size_t i = 0; i + 1 < text.size(); i += 2) bytes.push_back(static_cast<uint8_t>(digit(text[i]) << 4 | digit(text[i + 1])));
  return bytes;
}

const std::vector<Vector>& vectors() {
  static const auto all = [] {
    std::vector<Vector> result;
    std::ifstream in(CASTELLAN_SOURCE_DIR "/test/golden/wire/messages.tsv");
    for (std::string line; std::getline(in, line);) {
      std::vector<std::string> columns;
      for (size_t at = 0; at <= line.size();) {
        const size_t end = std::min(line.find('\t', at), line.size());
        columns.push_back(line.substr(at, end - at));
        at = end + 1;
      }
      if (columns.size() != 5) continue;
      result.push_back({find_message(columns[0]), static_cast<int16_t>(std::stoi(columns[1])),
                        fmt::format("{} version {} {}", columns[0], columns[1], columns[2]), from_hex(columns[3]), columns[4]});
    }
    return result;
  }();
  return all;
}

struct Decoded {
  std::shared_ptr<void> message;
  Result<void> result;
  size_t left;
};

Decoded decode(const Vector& vector, BytesView bytes, DecodeMode mode) {
  Decoded decoded{vector.info->create(), {}, 0};
  Reader reader(bytes, mode);
  decoded.result = decode_message(*vector.info, decoded.message.get(), vector.version, reader);
  decoded.left = reader.remaining();
  return decoded;
}

TEST(Golden, the_file_has_every_message_in_every_version) {
  std::set<std::pair<std::string_view, int16_t>> there;
  for (const auto& vector : vectors()) {
    ASSERT_NE(vector.info, nullptr) << vector.name;
    there.emplace(vector.info->name, vector.version);
  }
  for (const MessageInfo* info : all_messages())
    for (int16_t version = info->valid.first; version <= info->valid.last; ++version)
      EXPECT_TRUE(there.contains({info->name, version})) << info->name << " version " << version;
}

TEST(Golden, what_kafka_writes_is_read_and_written_back_to_the_byte) {
  for (const auto& vector : vectors()) {
    const auto decoded = decode(vector, vector.bytes, DecodeMode::STRICT);
    ASSERT_TRUE(decoded.result) << vector.name << ": " << decoded.result.error().message;
    EXPECT_EQ(decoded.left, 0u) << vector.name;
    Writer writer;
    const auto encoded = encode_message(*vector.info, decoded.message.get(), vector.version, writer);
    ASSERT_TRUE(encoded) << vector.name << ": " << encoded.error().message;
    EXPECT_EQ(writer.size(), *encoded_size_of(*vector.info, decoded.message.get(), vector.version)) << vector.name;
    EXPECT_EQ(to_hex(writer.take_bytes(), 100000), to_hex(vector.bytes, 100000)) << vector.name;
  }
}

TEST(Golden, json_is_what_kafka_prints) {
  for (const auto& vector : vectors()) {
    const auto decoded = decode(vector, vector.bytes, DecodeMode::STRICT);
    const auto json = message_to_json(*vector.info, decoded.message.get(), vector.version);
    ASSERT_TRUE(json) << vector.name << ": " << json.error().message;
    EXPECT_EQ(json->dump(), vector.json) << vector.name;
  }
}

TEST(Golden, json_reads_back) {
  for (const auto& vector : vectors()) {
    auto message = vector.info->create();
    const auto read = message_from_json(*vector.info, nlohmann::ordered_json::parse(vector.json), vector.version, message.get());
    ASSERT_TRUE(read) << vector.name << ": " << read.error().message;
    const auto json = message_to_json(*vector.info, message.get(), vector.version);
    ASSERT_TRUE(json) << vector.name << ": " << json.error().message;
    EXPECT_EQ(json->dump(), vector.json) << vector.name;
  }
}

// Whatever comes out, if it decodes it can be used: it is encoded again (which may fail, but not crash).
void survives(const Vector& vector, BytesView bytes) {
  for (const auto mode : {DecodeMode::LENIENT, DecodeMode::STRICT}) {
    const auto decoded = decode(vector, bytes, mode);
    if (!decoded.result) {
      EXPECT_FALSE(decoded.result.error().message.empty());
      continue;
    }
    Writer writer;
    (void)encode_message(*vector.info, decoded.message.get(), vector.version, writer);
  }
}

TEST(Golden, every_cut_is_an_error) {
  for (const auto& vector : vectors()) {
    for (size_t size = 0; size < vector.bytes.size(); size += stride<size_t>(1)) {
      const BytesView cut = BytesView(vector.bytes).first(size);
      EXPECT_FALSE(decode(vector, cut, DecodeMode::LENIENT).result) << vector.name << " cut to " << size;
      EXPECT_FALSE(decode(vector, cut, DecodeMode::STRICT).result) << vector.name << " cut to " << size;
    }
  }
}

TEST(Golden, every_byte_may_be_anything) {
  Prng random(1);
  const bool full = std::getenv("FULL");  // else each byte gets one of the four values
  for (const auto& vector : vectors()) {
    Bytes bytes = vector.bytes;
    for (size_t at = 0; at < bytes.size(); at += stride<size_t>(1)) {
      uint8_t& byte = bytes[at];
      const uint8_t was = byte;
      const std::array<uint8_t, 4> values{static_cast<uint8_t>(was ^ 0x80), 0xff, 0, static_cast<uint8_t>(random.next())};
      for (const uint8_t value : full ? BytesView(values) : BytesView(values).subspan(random.next() % 4, 1)) {
        byte = value;
        survives(vector, bytes);
      }
      byte = was;
    }
  }
}

// Straight-line code (protocol/wire/flat.h) against the tables.
struct Both {
  explicit Both(const MessageInfo* message) : info(message), tables(*message) { tables.flat = nullptr; }

  // What the tables write; nothing where they refuse.
  std::optional<Bytes> written(const void* message, int16_t version) const {
    Writer writer;
    if (!encode_message(tables, message, version, writer)) return std::nullopt;
    return writer.take_bytes();
  }

  void expect_same_writing(const void* message, int16_t version) const {
    const auto expected = written(message, version);
    Writer writer;
    if (!info->flat->encode(message, version, writer)) {
      EXPECT_EQ(writer.size(), 0u);
      EXPECT_EQ(expected, std::nullopt) << info->name << " version " << version;  // there are no unknown tags here
      return;
    }
    ASSERT_TRUE(expected) << info->name << " version " << version;
    Writer counting = Writer::counting();
    EXPECT_TRUE(info->flat->encode(message, version, counting));
    EXPECT_EQ(counting.size(), expected->size());
    EXPECT_EQ(to_hex(writer.take_bytes(), 100000), to_hex(*expected, 100000)) << info->name << " version " << version;
  }

  // Into a message that was used before. True when the code took the bytes.
  bool expect_same_reading(BytesView bytes, int16_t version, void* used) const {
    Reader code_reader(bytes, DecodeMode::STRICT), table_reader(bytes, DecodeMode::STRICT);
    if (!info->flat->decode(used, version, code_reader)) return false;
    const auto fresh = info->create();
    const auto read = decode_message(tables, fresh.get(), version, table_reader);
    EXPECT_TRUE(read) << info->name << " version " << version << ": " << to_hex(bytes, 1000);
    EXPECT_EQ(code_reader.position(), table_reader.position());
    EXPECT_EQ(written(used, version), written(fresh.get(), version)) << info->name << " version " << version << ": " << to_hex(bytes, 1000);
    return true;
  }

  const MessageInfo* info;
  MessageInfo tables;
};

TEST(Golden, code_and_tables_say_the_same_of_flat_records) {
  Prng random(2);
  std::set<std::string_view> names;
  for (const auto& vector : vectors()) {
    if (!vector.info->flat) continue;
    names.insert(vector.info->name);
    const Both both(vector.info);
    const auto used = vector.info->create();
    for (const auto& other : vectors()) {
      if (other.info != vector.info) continue;
      EXPECT_TRUE(both.expect_same_reading(other.bytes, other.version, used.get())) << other.name;
      EXPECT_TRUE(both.expect_same_reading(vector.bytes, vector.version, used.get())) << vector.name;
    }
    for (int16_t version = vector.info->valid.first; version <= vector.info->valid.last; ++version) both.expect_same_writing(used.get(), version);
    for (size_t size = 0; size < vector.bytes.size(); ++size) {
      EXPECT_FALSE(both.expect_same_reading(BytesView(vector.bytes).first(size), vector.version, used.get())) << vector.name << " cut to " << size;
    }
    Bytes bytes = vector.bytes;
    for (uint8_t& byte : bytes) {
      const uint8_t was = byte;
      for (const uint8_t value : {static_cast<uint8_t>(was ^ 0x80), static_cast<uint8_t>(was + 1), static_cast<uint8_t>(0), static_cast<uint8_t>(random.next())}) {
        byte = value;
        both.expect_same_reading(bytes, vector.version, used.get());
      }
      byte = was;
    }
  }
  EXPECT_TRUE(names.contains("PartitionRecord") && names.contains("PartitionChangeRecord"));
}

// A copy of a message's tables without their unrolled code (protocol/wire/unrolled.h).
struct Interpreted {
  explicit Interpreted(const MessageInfo& original) : info(original) { info.root = copy(*info.root); }
  const StructInfo* copy(const StructInfo& original) {
    auto& own = fields.emplace_back(original.fields.begin(), original.fields.end());
    for (FieldInfo& field : own)
      if (field.structure) field.structure = copy(*field.structure);
    return &structs.emplace_back(StructInfo{original.name, own, original.tagged, original.unknown_tagged_fields});
  }
  MessageInfo info;
  std::deque<std::vector<FieldInfo>> fields;
  std::deque<StructInfo> structs;
};

Result<Bytes> transcode(const MessageInfo& info, BytesView bytes, int16_t from, int16_t to) {
  const auto message = info.create();
  Reader reader(bytes);
  TRY_VOID(decode_message(info, message.get(), from, reader));
  Writer writer;
  TRY_VOID(encode_message(info, message.get(), to, writer));
  return writer.take_bytes();
}

TEST(Golden, unrolled_code_gives_the_same_bytes_and_errors_as_the_interpreter) {
  std::set<std::string_view> compared;
  for (const auto& vector : vectors()) {
    if (!vector.info->root->unrolled) continue;
    compared.insert(vector.info->name);
    const Interpreted interpreted(*vector.info);
    const auto agree = [&](BytesView bytes, int16_t to) {
      return transcode(*vector.info, bytes, vector.version, to) == transcode(interpreted.info, bytes, vector.version, to);
    };
    for (int16_t to = vector.info->valid.first; to <= vector.info->valid.last; ++to) ASSERT_TRUE(agree(vector.bytes, to)) << vector.name << " as " << to;
    for (size_t at = 0; at < vector.bytes.size(); at += stride<size_t>(1)) {
      Bytes changed = vector.bytes;
      changed[at] ^= 1;
      ASSERT_TRUE(agree(changed, vector.version) && agree(BytesView(changed).first(at), vector.version)) << vector.name << " at byte " << at;
    }
  }
  EXPECT_EQ(compared.size(), 10u);
}

}  // namespace golden_test
}  // namespace castellan::wire
