// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/quantities.h"

#include <gtest/gtest.h>

#include <string>

#include "system/io/memory/memory_file_system.h"
#include "tools/arguments/parse.h"

namespace castellan::cli::usage {
namespace quantities_test {

constexpr std::chrono::seconds second{1};
constexpr std::chrono::milliseconds millisecond{1};

std::string text_of(const Result<int64_t>& result) { return result ? std::to_string(*result) : result.error().message; }

TEST(Quantities, sizes_have_decimal_and_binary_units) {
  EXPECT_EQ(text_of(parse_size("52428800")), "52428800");
  EXPECT_EQ(text_of(parse_size("50MB")), "50000000");
  EXPECT_EQ(text_of(parse_size("50mib")), "52428800");
  EXPECT_EQ(text_of(parse_size("2TiB")), "2199023255552");
  for (const char* text : {"", "MB", "50M", "1.5GB", "-1MB", "50 MB", "10s"})
    EXPECT_TRUE(text_of(parse_size(text)).contains("is not a size")) << text;
  for (const char* text : {"9999999999TB", "99999999999999999999B"})
    EXPECT_TRUE(text_of(parse_size(text)).contains("too large")) << text;
}

TEST(Quantities, times_are_converted_to_the_unit_of_their_option) {
  EXPECT_EQ(text_of(parse_time("90", second)), "90");
  EXPECT_EQ(text_of(parse_time("10m", second)), "600");
  EXPECT_EQ(text_of(parse_time("1d", second)), "86400");
  EXPECT_EQ(text_of(parse_time("2h", millisecond)), "7200000");
  EXPECT_EQ(text_of(parse_time("500ms", second)), "'500ms' is not a whole number of seconds");
  EXPECT_TRUE(text_of(parse_time("30d", millisecond)).contains("out of range"));
  for (const char* text : {"", "soon", "1h30m", "50MB"})
    EXPECT_TRUE(text_of(parse_time(text, second)).contains("is not a time")) << text;
}

TEST(Quantities, spellings_of_bits_and_months_are_refused) {
  EXPECT_EQ(text_of(parse_size("50Mb")), "'50Mb' is ambiguous, because b can mean bits. For bytes, write 50MB");
  EXPECT_TRUE(text_of(parse_size("1Gib")).ends_with("write 1GiB"));
  EXPECT_EQ(text_of(parse_time("1M", second)), "'1M' is ambiguous, because M can mean months. For minutes, write 1m");
  EXPECT_EQ(text_of(parse_size("50KB")), "50000");
  EXPECT_EQ(text_of(parse_time("1H", second)), "3600");
}

TEST(Quantities, the_parser_hands_the_tool_plain_numbers) {
  using enum Option::Type;
  const auto option = [](std::string_view name, Option::Type type) {
    return Option{.name = name, .value = "N", .type = type};
  };
  const ToolSpec spec{.program = "castellan example",
                      .commands = {{.options = {option("--throttle", bytes), option("--timeout", seconds),
                                                option("--timeout-ms", milliseconds), option("--to", int32)}}}};
  const auto parse = [&](const std::vector<std::string>& arguments) {
    return cli::parse(spec, arguments, std::make_shared<Reporter>(), io::MemoryFileSystem());
  };
  const Parsed parsed = parse({"--throttle", "50MB", "--timeout=10m", "--timeout-ms", "3s"}).parsed;
  EXPECT_EQ(parsed.integer("throttle", 0), 50'000'000);
  EXPECT_EQ(parsed.integer("timeout", 0), 600);
  EXPECT_EQ(parsed.integer("timeout-ms", 0), 3000);
  EXPECT_TRUE(
      parse({"--throttle", "fast"}).ending.value().message.contains("argument --throttle: 'fast' is not a size"));
  EXPECT_TRUE(parse({"--to", "x"}).ending.value().message.contains("argument --to: 'x' is not a whole number"));
}

}  // namespace quantities_test
}  // namespace castellan::cli::usage
