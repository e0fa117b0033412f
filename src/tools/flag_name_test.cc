// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/flag_name.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>

#include "tools/tools.h"

namespace castellan::cli {
namespace flag_name_test {

static_assert(FlagName::is_declared("if-exists") && OptionName::is_declared("--config"));
static_assert(!FlagName::is_declared("if-exist") && !FlagName::is_declared("--if-exists") &&
              !FlagName::is_declared(""));
static_assert(!OptionName::is_declared("--confi") && !OptionName::is_declared("config"));
static_assert(!std::is_constructible_v<FlagName, std::string_view> && !std::is_constructible_v<FlagName, std::string>);

std::set<std::string> flags_of_all_tools() {
  std::set<std::string> names;
  for (const Tool& tool : tools()) {
    for (const Manual::Section& section : tool.manual().sections) {
      for (const Manual::Entry& entry : section.entries) {
        if (entry.name.starts_with("--")) names.insert(entry.name.substr(2));
      }
    }
  }
  return names;
}

// With the compiler's check, this shows that every lookup names a declared flag.
TEST(FlagName, the_list_has_exactly_the_flags_that_the_tools_declare) {
  const std::set<std::string> names = flags_of_all_tools();
  if (std::getenv("RECORD")) {
    std::ofstream(CASTELLAN_SOURCE_DIR "/src/tools/flag_names.inc") << fmt::format(
        "// SPDX-License-Identifier: Apache-2.0\n// Castellan authors\n\n"
        "// Every long flag of every tool, sorted. RECORD=1 build/dev/cli_test writes this file from the tools' "
        "declarations.\n\n\"{}\",\n",
        fmt::join(names, "\",\n\""));
    return;
  }
  EXPECT_EQ(std::vector<std::string>(std::begin(declared_flags), std::end(declared_flags)),
            std::vector<std::string>(names.begin(), names.end()))
      << "src/tools/flag_names.inc is outdated. Run: RECORD=1 build/dev/cli_test";
}

}  // namespace flag_name_test
}  // namespace castellan::cli
