// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "common/base/prng.h"
#include "tools/dump_log/json_text.h"
#include "tools/tool_testing.h"
#include "tools/tools.h"
#include "system/io/memory/memory_file_system.h"
#include "system/io/posix/posix_file_system.h"
#include "protocol/record/builder.h"
#include "protocol/record/old_format_testing.h"

namespace castellan::cli {
namespace dump_log_dump_log_test {

// Whether the text has this part in it.
testing::AssertionResult says(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos ? testing::AssertionSuccess() : testing::AssertionFailure() << "no \"" << part << "\" in: " << text.substr(0, 3000);
}

Output run_on(io::FileSystem& files, const std::vector<std::string>& arguments) { return output_of("dump-log", files, arguments); }

std::string replace_all(std::string text, std::string_view from, std::string_view to) {
  for (size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size()) text.replace(at, from.size(), to);
  return text;
}

// --- what Apache Kafka's tool prints for the files in test/golden

const std::string golden = std::string(CASTELLAN_SOURCE_DIR) + "/test/golden/";

std::vector<std::string> flags_for(const std::string& path) {
  const auto has = [&](std::string_view part) { return path.find(part) != std::string::npos; };
  if (!path.ends_with(".log") && !path.ends_with(".checkpoint")) return {};
  if (has("__cluster_metadata") || has("metadata-every-record") || has("control-every-record")) return {"--cluster-metadata-decoder"};
  if (has("__consumer_offsets")) return {"--offsets-decoder"};
  if (has("__transaction_state")) return {"--transaction-log-decoder"};
  if (has("__share_group_state")) return {"--share-group-state-decoder"};
  return {"--print-data-log"};
}

TEST(DumpLogGolden, PrintsWhatKafkasToolPrints) {
  const auto files = io::make_posix_file_system();
  size_t compared = 0;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(golden)) {
    const std::string text_path = entry.path().string();
    if (!text_path.ends_with(".txt")) continue;
    std::stringstream content;
    content << std::ifstream(text_path).rdbuf();
    std::string expected = content.str();
    if (!expected.starts_with("Dumping ")) continue;
    const std::string path = text_path.substr(0, text_path.size() - 4);
    SCOPED_TRACE(path);
    std::vector<std::string> arguments = flags_for(path);
    arguments.insert(arguments.end(), {"--files", path});
    Output output = run_on(*files, arguments);
    output.out = replace_all(output.out, golden, "");
    output.err = replace_all(output.err, golden, "");

    constexpr std::string_view errors_from = "-- on standard error:\n";
    std::string expected_errors;
    if (const size_t at = expected.find(errors_from); at != std::string::npos) {
      expected_errors = expected.substr(at + errors_from.size());
      expected.resize(at);
    }
    ++compared;
    if (expected_errors.find(" exit status 1") == std::string::npos) {
      EXPECT_EQ(output.out, expected);
      EXPECT_EQ(output.err, expected_errors);
      EXPECT_EQ(output.code, 0);
    } else {
      // There the tool gave up; ours has the same up to there, and goes on.
      EXPECT_TRUE(output.out.starts_with(expected)) << output.out.substr(0, 2000);
    }
  }
  EXPECT_GT(compared, 100u);
}

// --- what goes wrong

class DumpLog : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(files.make_directories("/l")); }
  void write(const std::string& path, BytesView bytes) { ASSERT_TRUE(files.replace_file(path, bytes)); }
  static Bytes batch(int64_t offset) {
    record::BatchBuilder builder({.base_offset = offset});
    builder.append(1000 + offset, std::nullopt, as_bytes("value"));
    return builder.finish();
  }
  Output run(std::vector<std::string> arguments) { return run_on(files, std::move(arguments)); }

  io::MemoryFileSystem files;
};

TEST_F(DumpLog, GoesOnBehindDamageAndSaysWhereItIs) {
  Bytes log;
  for (int64_t offset = 0; offset < 3; ++offset) {
    const Bytes one = batch(offset);
    log.insert(log.end(), one.begin(), one.end());
  }
  const size_t size = batch(0).size();
  store_big_endian<int32_t>(log.data() + size + 8, 3);  // the second batch's length
  write("/l/00000000000000000000.log", log);
  const Output output = run({"--files", "/l/00000000000000000000.log", "--print-data-log"});
  EXPECT_EQ(output.code, 1);
  EXPECT_TRUE(says(output.err, fmt::format("/l/00000000000000000000.log is damaged at position {}, where offset 1 is expected", size)));
  EXPECT_TRUE(says(output.out, fmt::format("Dumping /l/00000000000000000000.log from position {} on\nbaseOffset: 2 ", 2 * size)));
}

TEST_F(DumpLog, AFileThatCannotBeReadDoesNotKeepItFromTheOthers) {
  write("/l/00000000000000000007.log", batch(7));
  const Output output = run({"--files", "/l/00000000000000000001.log,/l/last.log,/l/x-1.checkpoint,/l/00000000000000000007.log"});
  EXPECT_EQ(output.code, 1);
  EXPECT_TRUE(says(output.err, "/l/00000000000000000001.log"));
  EXPECT_TRUE(says(output.err, "/l/last.log: a .log file is named after its first offset"));
  EXPECT_TRUE(says(output.err, "/l/x-1.checkpoint: a .checkpoint file is named after its end offset and epoch"));
  EXPECT_TRUE(says(output.out, "baseOffset: 7 "));
}

TEST_F(DumpLog, ADecoderOfOtherRecordsIsToldOnceForAFile) {
  Bytes log = batch(0);
  const Bytes second = batch(1);
  log.insert(log.end(), second.begin(), second.end());
  write("/l/00000000000000000000.log", log);
  const Output output = run({"--files", "/l/00000000000000000000.log", "--offsets-decoder"});
  EXPECT_FALSE(says(output.out, "baseOffset: 1 "));
  EXPECT_EQ(output.code, 1);
  EXPECT_TRUE(says(output.err, "the record at offset 0 has no key"));
}

TEST_F(DumpLog, IndexesThatDoNotFitTheirLogAreTold) {
  write("/l/00000000000000000000.log", batch(0));
  const uint8_t wrong_offset[] = {0, 0, 0, 5, 0, 0, 0, 0};
  write("/l/00000000000000000000.index", wrong_offset);
  EXPECT_TRUE(says(run({"--files", "/l/00000000000000000000.index"}).err, "Index offset: 5, log offset: 0"));
  const Output small = run({"--files", "/l/00000000000000000000.index", "--max-message-size", "20"});
  EXPECT_EQ(small.code, 1);
  EXPECT_TRUE(says(small.err, "where no batch of up to 20 bytes is"));

  const uint8_t wrong_time[] = {0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 3};
  write("/l/00000000000000000000.timeindex", wrong_time);
  const std::string told = run({"--files", "/l/00000000000000000000.timeindex"}).err;
  EXPECT_TRUE(says(told, "Index timestamp: 9, log timestamp: 1000"));
  EXPECT_TRUE(says(told, "Indexed offset: 3, found log offset: -1"));
  const Output sanity = run({"--files", "/l/00000000000000000000.timeindex", "--index-sanity-check"});
  EXPECT_EQ(sanity.code, 1);
  EXPECT_TRUE(says(sanity.err, "its last timestamp, 8, is below its first, 9"));

  write("/l/00000000000000000000.index", as_bytes("12345"));
  EXPECT_EQ(run({"--files", "/l/00000000000000000000.index"}).code, 1);
  files.remove("/l/00000000000000000000.log").value();
  EXPECT_EQ(run({"--files", "/l/00000000000000000000.index"}).code, 1);
}

TEST_F(DumpLog, AProducerSnapshotThatCannotBeReadIsAFinding) {
  write("/l/00000000000000000005.snapshot", as_bytes("nothing"));
  const Output output = run({"--files", "/l/00000000000000000005.snapshot"});
  EXPECT_EQ(output.code, 0);
  EXPECT_TRUE(says(output.err, "unknown version"));
  EXPECT_EQ(run({"--files", "/l/00000000000000000006.snapshot"}).code, 1);
}

TEST_F(DumpLog, NumbersAndBytesAreReadByTheClassesThatComeWithKafka) {
  record::BatchBuilder builder({});
  const uint8_t number[] = {0, 0, 1, 0};
  builder.append(0, BytesView(number), BytesView(number));
  write("/l/00000000000000000000.log", builder.finish());
  const std::string package = "org.apache.kafka.tools.api.";
  EXPECT_TRUE(says(run({"--files", "/l/00000000000000000000.log", "--key-decoder-class", package + "IntegerDecoder", "--value-decoder-class", package + "DefaultDecoder"}).out, "key: 256 payload: 00000100\n"));
  const Output wrong = run({"--files", "/l/00000000000000000000.log", "--key-decoder-class", package + "LongDecoder"});
  EXPECT_EQ(wrong.code, 1);
  EXPECT_TRUE(says(wrong.err, "4 bytes are no number of 8"));
  EXPECT_TRUE(says(run({"--files", "/l/00000000000000000000.log", "--key-decoder-class", "my.Decoder"}).err, "my.Decoder"));
}

TEST_F(DumpLog, MessagesOfTheOldFormatsAreShownWithTheirChecksums) {
  write("/l/00000000000000000003.log", record::old_message({.offset = 3, .key = "k", .value = "v", .timestamp = 1234}));
  const Output output = run({"--files", "/l/00000000000000000003.log", "--print-data-log"});
  EXPECT_EQ(output.code, 0) << output.err;
  EXPECT_TRUE(says(output.out, "offset: 3 position: 0 CreateTime: 1234 "));
  EXPECT_TRUE(says(output.out, "| offset: 3 CreateTime: 1234 keySize: 1 valueSize: 1 isValid: true crc: "));
  EXPECT_TRUE(says(output.out, " key: k payload: v\n"));
}

TEST(JsonText, FractionsAreWrittenAsJavaWritesThem) {
  const auto text = [](double value) { return json_text(nlohmann::ordered_json(value)); };
  EXPECT_EQ(text(0), "0.0");
  EXPECT_EQ(text(-2.5), "-2.5");
  EXPECT_EQ(text(1000), "1000.0");
  EXPECT_EQ(text(0.001), "0.001");
  EXPECT_EQ(text(0.00025), "2.5E-4");
  EXPECT_EQ(text(9999999), "9999999.0");
  EXPECT_EQ(text(1e7), "1.0E7");
  EXPECT_EQ(text(1.25e20), "1.25E20");
  EXPECT_EQ(text(INFINITY), "\"Infinity\"");
}

}  // namespace dump_log_dump_log_test
}  // namespace castellan::cli
