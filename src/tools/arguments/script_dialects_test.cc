// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <gtest/gtest.h>

#include "system/io/memory/memory_file_system.h"
#include "tools/arguments/parse.h"

namespace castellan::cli::script_dialects_test {

using Words = std::vector<std::string>;

static_assert(FlagName::is_declared("if-exists") && FlagName::is_declared("daemon"));
static_assert(!FlagName::is_declared("if-exist") && !FlagName::is_declared("--if-exists") &&
              !FlagName::is_declared(""));
static_assert(!std::is_constructible_v<FlagName, std::string_view> && !std::is_constructible_v<FlagName, std::string>);

Call argparse(const Words& arguments) {
  static const ToolSpec spec{
      .program = "kafka-example",
      .commands = {{.name = "show",
                    .options = {{.name = "--config", .short_name = "-c", .value = "FILE", .required = true},
                                {.name = "--feature", .short_name = "-f", .value = "NAME", .repeated = true},
                                {.name = "--force", .short_name = "-q"},
                                {.name = "--yes", .is_own = true}}},
                   {.name = "choose",
                    .options = {{.name = "--one", .short_name = "-o", .exclusive_group = 1},
                                {.name = "--two", .short_name = "-t", .exclusive_group = 1}}},
                   {.name = "own", .is_own = true}}};
  io::MemoryFileSystem files;
  EXPECT_TRUE(files.make_directories("/x"));
  EXPECT_TRUE(files.replace_file("/x/arguments", as_bytes("show\r\n-c\nfile with blanks\n")));
  return parse(spec, arguments, std::make_shared<Reporter>(), files);
}

Call joptsimple(const Words& arguments) {
  static const ToolSpec spec{
      .program = "tool",
      .purpose = "Does something.",
      .dialect = Dialect::joptsimple,
      .commands = {{.options = {{.name = "--files", .value = "file", .required = true},
                                {.name = "--verbose"},
                                {.name = "--max-bytes", .value = "bytes"},
                                {.name = "--formatter", .value = "name", .value_optional = true}}}}};
  return parse(spec, arguments, std::make_shared<Reporter>(), io::MemoryFileSystem());
}

TEST(Argparse, long_short_attached_and_shortened_options_mean_the_same) {
  for (const Words& arguments : {Words{"show", "--config", "f"},
                                 {"show", "--config=f"},
                                 {"show", "-c", "f"},
                                 {"show", "-cf"},
                                 {"show", "-c=f"},
                                 {"show", "--con", "f"},
                                 {"show", "-qc", "f"}}) {
    const Call call = argparse(arguments);
    EXPECT_FALSE(call.ending) << call.ending->message;
    EXPECT_EQ(call.parsed.find("config"), "f");
  }
  EXPECT_TRUE(argparse({"show", "-qc", "f"}).parsed.has("force"));
}

TEST(Argparse, repeated_options_keep_their_order_and_single_ones_their_last_value) {
  const Parsed parsed = argparse({"show", "-c", "a", "-f", "x=1", "-c", "b", "--feature", "y=2"}).parsed;
  EXPECT_EQ(parsed.values("config"), Words{"b"});
  EXPECT_EQ(parsed.values("feature"), (Words{"x=1", "y=2"}));
  EXPECT_FALSE(parsed.has("force"));
}

TEST(Argparse, an_empty_value_and_a_negative_number_are_values) {
  EXPECT_EQ(argparse({"show", "-c", ""}).parsed.find("config"), "");
  EXPECT_EQ(argparse({"show", "-c", "-5"}).parsed.find("config"), "-5");
}

TEST(Argparse, arguments_can_come_from_a_file) {
  EXPECT_EQ(argparse({"@/x/arguments"}).parsed.find("config"), "file with blanks");
  EXPECT_EQ(argparse({"@/x/none"}).ending.value().exit_code, 1);
}

TEST(Argparse, help_ends_with_0_and_has_only_what_the_script_has) {
  EXPECT_FALSE(argparse({"--help"}).ending.value().message.contains("own"));
  const Ending help = argparse({"show", "-h"}).ending.value();
  EXPECT_EQ(help.exit_code, 0);
  EXPECT_TRUE(help.message.contains("--config CONFIG, -c CONFIG"));
  EXPECT_FALSE(help.message.contains("--yes"));
}

TEST(Argparse, mistakes_name_themselves_and_end_with_1) {
  const std::pair<Words, std::string_view> cases[] = {
      {{}, "too few arguments"},
      {{"own"}, "invalid choice: 'own' (choose from 'show', 'choose')"},
      {{"-x"}, "unrecognized arguments: '-x'"},
      {{"show"}, "argument --config/-c is required"},
      {{"show", "-c"}, "argument --config/-c: expected one argument"},
      {{"show", "-c", "--force"}, "argument --config/-c: expected one argument"},
      {{"show", "-c", "f", "stray", "--help"}, "unrecognized arguments: 'stray'"},
      {{"show", "-c", "f", "--yes"}, "unrecognized arguments: '--yes'"},
      {{"show", "--f", "f"}, "ambiguous option"},
      {{"show", "-c", "f", "--force=1"}, "ignored explicit argument"},
      {{"choose", "--one", "-t"}, "argument --two/-t: not allowed with argument --one/-o"}};
  for (const auto& [arguments, words] : cases) {
    const Ending ending = argparse(arguments).ending.value();
    EXPECT_EQ(ending.exit_code, 1);
    EXPECT_TRUE(ending.message.contains(words)) << ending.message;
    EXPECT_TRUE(ending.message.starts_with("usage: kafka-example")) << ending.message;
  }
}

TEST(Joptsimple, values_follow_or_are_attached_and_stray_words_are_ignored) {
  const Call call = joptsimple({"--files=a=b", "stray", "-verbose", "--max-bytes", "-5", "--formatter", "--", "--x"});
  EXPECT_FALSE(call.ending);
  EXPECT_EQ(call.parsed.value("files"), "a=b");
  EXPECT_TRUE(call.parsed.has("verbose"));
  EXPECT_EQ(call.parsed.number("max-bytes", 7), -5);
  EXPECT_TRUE(call.parsed.has("formatter"));
  EXPECT_EQ(call.parsed.value("formatter", "usual"), "usual");
  EXPECT_EQ(joptsimple({"--files", "f", "--formatter", "mine"}).parsed.value("formatter", "usual"), "mine");
  EXPECT_EQ(joptsimple({"--files", "f"}).parsed.number("max-bytes", 7), 7);
}

TEST(Joptsimple, mistakes_are_named_and_the_options_follow) {
  const std::pair<Words, std::string_view> cases[] = {
      {{}, "Does something."},
      {{"--help"}, "Does something."},
      {{"--verbose"}, "Missing required argument \"[files]\""},
      {{"--files"}, "Option files requires an argument"},
      {{"--files", "a", "--files", "b"}, "Found multiple arguments for option files"},
      {{"--fil", "a"}, "fil is not a recognized option"}};
  for (const auto& [arguments, words] : cases) {
    const Ending ending = joptsimple(arguments).ending.value();
    EXPECT_EQ(ending.exit_code, 1);
    EXPECT_TRUE(ending.message.contains(words) && ending.message.contains("--files <file>")) << ending.message;
  }
  EXPECT_EQ(joptsimple({"--version"}).ending.value().exit_code, 0);
  EXPECT_EQ(joptsimple({"--files", "f", "--max-bytes", "many"}).parsed.number("max-bytes", 7).error().message,
            "Cannot parse argument 'many' of option max-bytes");
}

}  // namespace castellan::cli::script_dialects_test
