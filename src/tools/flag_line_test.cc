// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/flag_line.h"

#include <gtest/gtest.h>

namespace castellan::cli {
namespace flag_line_test {

FlagValues parse(std::vector<std::string> arguments) {
  static const FlagLine line{"tool", "Does something.",
                             {{.name = "files", .value = "file", .required = true, .help = "What to look at."},
                              {.name = "verbose", .help = "Looks deeper."},
                              {.name = "max-bytes", .value = "bytes", .help = "How much."},
                              {.name = "formatter", .value = "name", .value_optional = true, .help = "Reads as this class does."}}};
  return line.parse(arguments);
}

TEST(FlagLine, ValuesFollowOrAreAttachedAndStrayArgumentsArePassedOver) {
  const FlagValues given = parse({"--files=a=b", "stray", "--verbose", "--max-bytes", "-5", "--formatter", "--"});
  EXPECT_EQ(given.exit_code, std::nullopt);
  EXPECT_EQ(given.value("files"), "a=b");
  EXPECT_TRUE(given.has("verbose"));
  EXPECT_EQ(given.number("max-bytes", 7), -5);
  EXPECT_TRUE(given.has("formatter"));
  EXPECT_EQ(given.value("formatter", "usual"), "usual");
  EXPECT_EQ(parse({"--files", "f", "--formatter", "mine"}).value("formatter", "usual"), "mine");
  EXPECT_EQ(parse({"--files", "f"}).number("max-bytes", 7), 7);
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
  wrong({"--verbose"}, "Missing required argument \"[files]\"");
  wrong({"--files"}, "Option files requires an argument");
  wrong({"--files", "a", "--files", "b"}, "Found multiple arguments for option files");
  wrong({"--fil", "a"}, "fil is not a recognized option");  // no abbreviations here
  EXPECT_EQ(parse({"--version"}).exit_code, 0);
  EXPECT_EQ(parse({"--files", "f", "--max-bytes", "many"}).number("max-bytes", 7).error().message, "Cannot parse argument 'many' of option max-bytes");
}

}  // namespace flag_line_test
}  // namespace castellan::cli
