// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/flag_line.h"

#include <gtest/gtest.h>

namespace castellan::cli {
namespace flag_line_test {

FlagValues parse(std::vector<std::string> arguments) {
  static const FlagLine line{"tool", "Does something.",
                             {{.name = "files", .value = "file", .required = true, .help = "What to look at."},
                              {.name = "deep", .help = "Looks deeper."},
                              {.name = "size", .value = "bytes", .help = "How much."},
                              {.name = "class", .value = "name", .value_optional = true, .help = "Reads as this class does."}}};
  return line.parse(arguments);
}

TEST(FlagLine, ValuesFollowOrAreAttachedAndStrayArgumentsArePassedOver) {
  const FlagValues given = parse({"--files=a=b", "stray", "--deep", "--size", "-5", "--class", "--"});
  EXPECT_EQ(given.exit_code, std::nullopt);
  EXPECT_EQ(given.value("files"), "a=b");
  EXPECT_TRUE(given.has("deep"));
  EXPECT_EQ(given.number("size", 7), -5);
  EXPECT_TRUE(given.has("class"));
  EXPECT_EQ(given.value("class", "usual"), "usual");
  EXPECT_EQ(parse({"--files", "f", "--class", "mine"}).value("class", "usual"), "mine");
  EXPECT_EQ(parse({"--files", "f"}).number("size", 7), 7);
}

TEST(FlagLine, MistakesAreNamedAndHelpFollows) {
  const auto wrong = [](std::vector<std::string> arguments, std::string_view told) {
    const FlagValues given = parse(std::move(arguments));
    EXPECT_EQ(given.exit_code, 1);
    EXPECT_NE(given.message.find(told), std::string::npos) << given.message;
    EXPECT_NE(given.message.find("--files <file>"), std::string::npos) << given.message;
  };
  wrong({}, "Does something.");
  wrong({"--help"}, "Does something.");
  wrong({"--deep"}, "Missing required argument \"[files]\"");
  wrong({"--files"}, "Option files requires an argument");
  wrong({"--files", "a", "--files", "b"}, "Found multiple arguments for option files");
  wrong({"--fil", "a"}, "fil is not a recognized option");  // no abbreviations here
  EXPECT_EQ(parse({"--version"}).exit_code, 0);
  EXPECT_EQ(parse({"--files", "f", "--size", "many"}).number("size", 7).error().message, "Cannot parse argument 'many' of option size");
}

}  // namespace flag_line_test
}  // namespace castellan::cli
