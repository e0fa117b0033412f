// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "log/segment.h"
#include "metadata/history/batch_replay.h"
#include "metadata/history/folder_history.h"
#include "protocol/record/builder.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::history::change_finder_test {

using Lines = std::vector<std::string>;
const Uuid orders{7, 7};

template <class Record>
Record by(std::string principal, uint32_t records, Record record) {
  record.unknown_tagged_fields.push_back(wire::encode_author({.principal = std::move(principal), .records = records}));
  return record;
}

wire::ConfigRecord setting(const std::string& value) { return {2, "orders", "retention.ms", value}; }

wire::PartitionRecord partition(int32_t index) {
  return {.partition_id = index, .topic_id = orders, .replicas = {1, 2}, .isr = {1, 2}, .leader = 1};
}

struct History : testing::Test {
  void SetUp() override {
    write({wire::RegisterBrokerRecord{.broker_id = 1, .fenced = false}});
    write({by("User:a", 3, wire::TopicRecord{"orders", orders}), partition(0), partition(1), setting("1")});
  }
  void write(const std::vector<wire::AnyMetadataRecord>& records) {
    record::BatchBuilder builder({.base_offset = end, .leader_epoch = 1});
    for (const auto& message : records)
      builder.append(1000 + end, std::nullopt, image::encode_metadata_record({0, message}));
    end += std::ssize(records);
    bytes.append_range(builder.finish());
  }
  Result<Lines> read(Filter filter = {.resource_type = ResourceType::topic}, Offset before = Offset{INT64_MAX}) const {
    io::MemoryFileSystem files;
    TRY_VOID(files.make_directories("/log"));
    TRY_VOID(files.replace_file("/log/" + log::segment_file_name(0, log::log_suffix), bytes));
    Lines lines;
    ChangeFinder finder(std::move(filter), [&](const Change& change) {
      lines.push_back((change.author ? change.author->principal : "-") + " " + change.text());
    });
    TRY_VOID(read_folder_history(files, "/log", before, finder, [] { return false; }));
    return lines;
  }

  Bytes bytes;
  int64_t end = 0;
};

TEST_F(History, an_author_has_only_the_records_of_its_request) {
  write({by("User:b", 1, partition(2)), by("User:c", 1, wire::RemoveTopicRecord{orders})});
  EXPECT_EQ(read().value(),
            (Lines{"User:a topic orders: created with 2 partitions, replication factor 2",
                   "- topic orders: retention.ms (none) -> 1", "User:b topic orders: partitions 2 -> 3",
                   "User:c topic orders: deleted. It had 3 partitions, replication factor 2, and the settings "
                   "retention.ms=1"}));
  EXPECT_EQ(read({.principal = "User:b"}).value().size(), 1U);
  EXPECT_EQ(read({.resource = "orders", .since = WallTime{1002}}).value().size(), 2U);
  EXPECT_EQ(read({.resource = "orders"}, Offset{6}).value().size(), 2U) << "the last batch is not committed";
}

TEST_F(History, an_aborted_transaction_has_changed_nothing) {
  write({wire::BeginTransactionRecord{}, setting("2")});
  write({wire::AbortTransactionRecord{}, wire::BeginTransactionRecord{}, setting("3")});
  EXPECT_EQ(read({.kinds = {Kind::setting}}).value().size(), 1U);
  write({wire::EndTransactionRecord{}});
  EXPECT_EQ(read({.kinds = {Kind::setting}}).value().back(), "- topic orders: retention.ms 1 -> 3");
}

TEST_F(History, a_leader_has_its_reason_and_an_isr_is_shown_on_request) {
  write({wire::PartitionChangeRecord{.partition_id = 1, .topic_id = orders, .isr = {{2}}, .leader = 2},
         wire::BrokerRegistrationChangeRecord{.broker_id = 1, .fenced = 1}});
  EXPECT_EQ(read().value().back(),
            "- topic orders partition 1: leader 1 -> 2, because broker 1 was fenced: it had stopped, or lost the "
            "controller");
  EXPECT_EQ(read({.kinds = {Kind::isr}}).value(), Lines{"- topic orders partition 1: ISR [1, 2] -> [2]"});
  EXPECT_EQ(read({.partition = 0, .kinds = {Kind::leader}}).value(), Lines{});
}

TEST_F(History, secrets_are_hidden_and_texts_of_users_stay_on_one_line) {
  write({wire::ConfigRecord{4, "1", "listener.name.a.ssl.key.password", "secret"},
         wire::ConfigRecord{4, "", "plugin.token", "secret"},
         wire::UserScramCredentialRecord{"x\ny", 1, to_bytes(as_bytes("secret"))}, setting("a\nb")});
  const Lines lines = read({.since = WallTime{1002}}).value();
  EXPECT_EQ(lines.size(), 4U);
  for (const std::string& line : lines) EXPECT_FALSE(line.contains("secret") || line.contains('\n')) << line;
}

TEST_F(History, a_torn_end_is_no_error_and_a_gap_is_one) {
  write({setting("2")});
  bytes.pop_back();
  EXPECT_EQ(read().value().size(), 2U);
  bytes.clear();
  write({setting("3")});
  EXPECT_TRUE(read().error().message.contains("no intact batch at offset 0"));
}

TEST_F(History, damage_before_the_end_is_an_error) {
  const size_t start = bytes.size();
  write({setting("2")});
  const size_t last_byte = bytes.size() - 1, magic = start + 16;
  write({setting("3")});
  bytes.resize(bytes.size() + 100);
  EXPECT_EQ(read().value().size(), 4U) << "a preallocated end";
  for (const size_t at : {last_byte, magic}) {
    const auto intact = std::exchange(bytes[at], decltype(bytes)::value_type{99});
    EXPECT_TRUE(read().error().message.contains("no intact batch at")) << at;
    bytes[at] = intact;
  }
}

TEST_F(History, the_last_slice_gives_the_reason_of_the_earlier_ones) {
  const auto departure = [](int32_t index) {
    return wire::PartitionChangeRecord{.partition_id = index, .topic_id = orders, .isr = {{2}}, .leader = 2};
  };
  const Filter leaders{.kinds = {Kind::leader}};
  write({departure(0)});
  EXPECT_TRUE(read(leaders).value().at(0).ends_with("broker 1 has left the ISR"));
  write({setting("2")});
  write({departure(1), wire::BrokerRegistrationChangeRecord{.broker_id = 1, .fenced = 1}});
  const Lines lines = read(leaders).value();
  ASSERT_EQ(lines.size(), 2U);
  for (const std::string& line : lines) EXPECT_TRUE(line.contains("broker 1 was fenced")) << line;
}

TEST(Author, an_invalid_field_is_none) {
  wire::RawTaggedField field = wire::encode_author({"User:a", "10.0.0.1", std::string(5000, 'c'), 300});
  EXPECT_EQ(wire::decode_author({&field, 1}), (wire::Author{"User:a", "10.0.0.1", std::string(1000, 'c'), 300}));
  field.bytes.pop_back();
  EXPECT_FALSE(wire::decode_author({&field, 1}));
}

}  // namespace castellan::history::change_finder_test
