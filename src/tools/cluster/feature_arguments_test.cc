// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/cluster/feature_arguments.h"
#include "tools/arguments/parse.h"

#include <gtest/gtest.h>

#include <sstream>

#include "system/io/memory/memory_file_system.h"
#include "tools/cluster/downgrade_warnings.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace feature_arguments_test {

using image::FeatureLevels;
using Words = std::vector<std::string>;

wire::ApiVersionsResponse cluster_at(const FeatureLevels& levels) {
  wire::ApiVersionsResponse versions;
  for (const auto& [name, range] : image::supported_features(true))
    versions.supported_features.push_back({.name = name, .min_version = range.min, .max_version = range.max});
  for (const auto& [name, level] : levels)
    versions.finalized_features.push_back({.name = name, .max_version_level = level, .min_version_level = level});
  return versions;
}

Call parse(const Words& arguments) {
  static const ToolSpec spec = features_spec();
  return cli::parse(spec, arguments, std::make_shared<Reporter>(), io::MemoryFileSystem());
}

// "name=level ...", or the refusal.
std::string asked(const Words& arguments, const FeatureLevels& finalized = {{"metadata.version", 29}}) {
  const Call call = parse(arguments);
  if (call.ending) return call.ending->message;
  const Parsed& parsed = call.parsed;
  std::ostringstream out;
  auto levels = requested_levels(parsed, out);
  if (!levels) return levels.error().message;
  fit_levels_to_cluster(parsed, cluster_at(finalized), *levels);
  std::string text = parsed.command;
  for (const auto& [name, level] : *levels) text += fmt::format(" {}={}", name.substr(0, name.find('.')), level);
  return text;
}

TEST(FeatureArguments, a_flag_stands_for_its_command) {
  EXPECT_EQ(parse({"--bootstrap-server", "h:1", "--describe"}).parsed.command, "describe");
  EXPECT_EQ(asked({"--upgrade", "--feature", "group.version=1"}), "upgrade group=1");
  EXPECT_EQ(asked({"--feature", "group.version=0", "downgrade", "--downgrade", "--force"}), "downgrade group=0");
  EXPECT_EQ(asked({"--command-config", "upgrade", "--downgrade", "--feature", "group.version=0"}), "downgrade group=0");
  EXPECT_EQ(asked({"upgrade", "--feature", "group.version", "--version", "1"}), "upgrade group=1");
  EXPECT_EQ(asked({"upgrade", "--feature", "share.version", "--version", "2", "--feature", "group.version", "--version",
                   "1"}),
            "upgrade group=1 share=2");
}

TEST(FeatureArguments, aliases_make_no_abbreviation_ambiguous) {
  EXPECT_EQ(asked({"downgrade", "--f", "group.version=0", "--d", "--u"}), "downgrade group=0");
}

TEST(FeatureArguments, version_without_a_level_prints_the_version) {
  EXPECT_EQ(parse({"--bootstrap-server", "h:1", "--version"}).ending.value().exit_code, 0);
  EXPECT_EQ(asked({"--version"}), "4.4.0\n");
  EXPECT_EQ(parse({"upgrade", "--release-version", "4.0", "--version"}).ending.value().exit_code, 1);
}

TEST(FeatureArguments, spellings_that_disagree_are_refused) {
  for (const auto& [arguments, words] : std::vector<std::pair<Words, std::string>>{
           {{"upgrade", "--downgrade"}, "upgrade and --downgrade disagree"},
           {{"--upgrade-all", "--downgrade-all"}, "--upgrade-all and --downgrade-all disagree"},
           {{"--upgrade-all", "--feature", "group.version=1"}, "Can not specify --upgrade-all with"},
           {{"--downgrade-all", "--release-version", "4.0"}, "Can not specify --downgrade-all with"},
           {{"upgrade", "--feature", "group.version=1", "--version", "2"}, "and --version 2 disagree"},
           {{"upgrade", "--version", "2"}, "needs exactly one --feature"},
           {{"upgrade", "--feature", "share.version", "--version", "2", "--version", "1"}, "there are 2 and 1"},
           {{"--upgrade", "--force"}, "unrecognized arguments: '--force'"},
           {{"--upgrade"}, "at least one feature to upgrade"}}) {
    EXPECT_TRUE(asked(arguments).contains(words)) << asked(arguments);
  }
}

TEST(FeatureArguments, only_a_named_kraft_version_changes) {
  EXPECT_EQ(asked({"upgrade", "--release-version", "4.0"}, {{"metadata.version", 20}}),
            "upgrade group=1 metadata=25 transaction=2");
  EXPECT_EQ(asked({"--upgrade-all"}, {{"metadata.version", 29}, {"group.version", 1}}),
            "upgrade eligible=1 metadata=33 share=2 streams=1 transaction=2");
  EXPECT_FALSE(asked({"downgrade", "--release-version", "3.3"}, {{"metadata.version", 33}, {"kraft.version", 1}})
                   .contains("kraft"));
  EXPECT_EQ(asked({"upgrade", "--feature", "kraft.version=1"}), "upgrade kraft=1");
}

TEST(FeatureArguments, a_release_moves_no_feature_in_the_other_direction) {
  EXPECT_EQ(asked({"downgrade", "--release-version", "4.0"}, {{"metadata.version", 29}, {"share.version", 1}}),
            "downgrade eligible=0 metadata=25 share=0 streams=0");
  EXPECT_FALSE(asked({"upgrade", "--release-version", "4.2"}, {{"metadata.version", 25}, {"share.version", 2}})
                   .contains("share"));
}

TEST(FeatureArguments, downgrade_all_lowers_what_the_tool_does_not_know_as_stable) {
  EXPECT_EQ(asked({"--downgrade-all"}), "downgrade");
  EXPECT_EQ(asked({"--downgrade-all"}, {{"metadata.version", 34}, {"later.version", 2}, {"group.version", 1}}),
            "downgrade later=0 metadata=33");
}

std::string warnings(int16_t target, const FeatureLevels& finalized,
                     const Result<std::vector<client::admin::GroupListing>>& groups = {}) {
  std::string text;
  for (const auto& line :
       downgrade_warnings(cluster_at(finalized), {{"metadata.version", target}}, [&] { return groups; }))
    text += line;
  return text;
}

TEST(DowngradeWarnings, name_only_what_applies) {
  const FeatureLevels dynamic{{"metadata.version", 30}, {"kraft.version", 1}};
  const std::vector<client::admin::GroupListing> groups{{"queue", "share", "Stable", "Share"},
                                                        {"readers", "consumer", "Stable", "Consumer"}};
  EXPECT_EQ(warnings(30, dynamic, groups), "");
  EXPECT_TRUE(warnings(26, dynamic, groups).starts_with("The metadata log of Apache Kafka's own nodes"));
  EXPECT_TRUE(warnings(25, dynamic, groups).contains("groups: queue. "));
  EXPECT_FALSE(warnings(25, dynamic).contains("groups"));
  EXPECT_TRUE(
      warnings(25, dynamic, fail(ErrorCode::REQUEST_TIMED_OUT, "silence")).contains("could not be listed (silence)"));
  EXPECT_FALSE(warnings(22, dynamic).contains("Committed offsets"));
  EXPECT_TRUE(warnings(21, dynamic).contains("Committed offsets"));
  EXPECT_FALSE(warnings(21, dynamic).contains("kraft.version"));
  EXPECT_TRUE(warnings(20, dynamic).contains("kraft.version stays at 1"));
  EXPECT_FALSE(warnings(20, {{"metadata.version", 30}}).contains("kraft.version"));
}

TEST(DowngradeWarnings, name_the_running_groups_that_a_disabled_feature_stops) {
  using Groups = Result<std::vector<client::admin::GroupListing>>;
  Groups groups{{{"new", "consumer", "Reconciling", "Consumer"},
                 {"idle", "consumer", "Empty", "Consumer"},
                 {"old", "consumer", "Stable", "Classic"},
                 {"queue", "share", "Stable", "Share"},
                 {"app", "streams", "NotReady", "Streams"}}};
  int listings = 0;
  const auto text_for = [&](const FeatureLevels& levels, int16_t group_version = 1) {
    const auto cluster = cluster_at({{"group.version", group_version}, {"share.version", 2}, {"streams.version", 1}});
    const auto list = [&] {
      ++listings;
      return groups;
    };
    return fmt::format("{}", fmt::join(downgrade_warnings(cluster, levels, list), "\n"));
  };
  EXPECT_EQ(text_for({{"share.version", 1}}), "");
  EXPECT_EQ(text_for({{"group.version", 0}}, 0), "");
  EXPECT_EQ(listings, 0);
  const std::string all = text_for({{"group.version", 0}, {"share.version", 0}, {"streams.version", 0}});
  for (const char* names : {"members: new. ", "members: queue. ", "members: app. "})
    EXPECT_TRUE(all.contains(names)) << all;
  EXPECT_EQ(listings, 1);
  groups->erase(groups->begin());
  EXPECT_EQ(text_for({{"group.version", 0}}), "");
  groups = fail(ErrorCode::REQUEST_TIMED_OUT, "silence");
  EXPECT_TRUE(text_for({{"group.version", 0}}).contains("could not be listed (silence)"));
}

}  // namespace feature_arguments_test
}  // namespace castellan::cli
