// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/shell.h"

#include <gtest/gtest.h>

#include <ctime>
#include <sstream>

#include "tools/shell/columns.h"
#include "tools/shell/glob.h"
#include "tools/shell/image_tree.h"
#include "tools/tool_testing.h"
#include "tools/tools.h"
#include "metadata/image/apply.h"
#include "system/io/memory/memory_file_system.h"
#include "system/io/posix/posix_file_system.h"
#include "protocol/record/builder.h"

namespace castellan::cli {
namespace shell_shell_test {

TEST(Glob, matches_one_part_of_a_path) {
  EXPECT_TRUE(glob_matches("t-*", "t-"));
  EXPECT_TRUE(glob_matches("*o*s", "orders"));
  EXPECT_FALSE(glob_matches("*o*z", "orders"));
  EXPECT_TRUE(glob_matches("?rders", "orders"));
  EXPECT_FALSE(glob_matches("?orders", "orders"));
  EXPECT_TRUE(glob_matches("{or,pay}*s", "payments"));
  EXPECT_FALSE(glob_matches("{or,pay}", "orpay"));
  EXPECT_TRUE(glob_matches("a\\*", "a*"));
  EXPECT_FALSE(glob_matches("a\\*", "ab"));
  EXPECT_TRUE(is_glob("{a,b}"));
  for (const char* name : {"plain", "a\\*b", "{a,b", "{a{b}}"}) EXPECT_FALSE(is_glob(name)) << name;
}

TEST(Columns, are_as_many_as_fit_and_go_down_first) {
  const std::vector<std::string> names{"a", "bbbb", "c", "dd", "e"};
  EXPECT_EQ(in_columns(names, 0), "a\nbbbb\nc\ndd\ne\n");
  EXPECT_EQ(in_columns(names, 12), "a     dd\nbbbb  e\nc\n");
  EXPECT_EQ(in_columns(names, 80), "a  bbbb  c  dd  e\n");
  EXPECT_EQ(in_columns({}, 80), "");
}

TEST(ImageTree, is_walked_in_linear_time) {
  constexpr int count = 20'000;
  image::Image image;
  for (int number = 0; number < count; ++number) {
    const std::string name = std::to_string(number);
    const wire::ConfigRecord setting{.resource_type = 2, .resource_name = name, .name = "retention.ms", .value = name};
    const wire::ClientQuotaRecord quota{.entity = {{"user", name}}, .key = "producer_byte_rate", .value = 1};
    ASSERT_TRUE(image::apply(image, {.message = setting}, Offset{2 * number}));
    ASSERT_TRUE(image::apply(image, {.message = quota}, Offset{2 * number + 1}));
  }
  for (const char* path : {"/image/configs", "/image/clientQuotas"}) {
    std::ostringstream out;
    const std::clock_t begun = std::clock();
    Shell(metadata_tree(image), out, true).run({"tree", path});
    EXPECT_LT(std::clock() - begun, 10 * CLOCKS_PER_SEC) << "a search for each name takes a minute";
    EXPECT_EQ(std::ranges::count(out.str(), '\n'), 3 * count);
  }
}

class ShellTest : public testing::Test {
 protected:
  static ShellNode example() {
    const auto text = [](const char* words) { return ShellNode::text(words); };
    return ShellNode::directory({{"image", ShellNode::directory({{"one", text("1")}, {"two", text("2")}, {"more", ShellNode::directory({{"three", text("3")}})}})},
                                 {"local", ShellNode::directory({{"version", text("v")}})}});
  }
  std::string run(std::vector<std::string> words) {
    out.str("");
    shell.run(std::move(words));
    return out.str();
  }
  std::ostringstream out;
  Shell shell{example(), out, true};
};

TEST_F(ShellTest, shows_nodes_by_path_and_pattern) {
  EXPECT_EQ(run({"ls"}), "image\nlocal\n");
  EXPECT_EQ(run({"ls", "/image/one", "/image/more", "local"}), "one\n\nmore:\nthree\n\nlocal:\nversion\n");
  EXPECT_EQ(run({"cat", "image/{one,two}"}), "1\n2\n");
  EXPECT_EQ(run({"find", "/image"}), "/image\n/image/more\n/image/more/three\n/image/one\n/image/two\n");
  EXPECT_EQ(run({"tree", "image"}), "more:\n  three:\n    3\none:\n  1\ntwo:\n  2\n");
  EXPECT_EQ(run({"cd", "image//more/../more"}), "");
  EXPECT_EQ(run({"pwd"}), "/image/more\n");
  EXPECT_EQ(run({"cat", "../one", "three"}), "1\n3\n");
  EXPECT_EQ(run({"cd"}), "");
  EXPECT_EQ(run({"pwd"}), "/\n");
}

TEST_F(ShellTest, says_what_is_wrong_and_goes_on) {
  EXPECT_EQ(run({"cat", "/image", "/none"}), "cat: /image: Is a directory\ncat: /none: No such file or directory.\n");
  EXPECT_EQ(run({"ls", "n*"}), "ls: n*: no such file or directory.\n");
  EXPECT_EQ(run({"cd", "image/one"}), "cd: image/one: not a directory.\n");
  EXPECT_EQ(run({"cd", "nowhere"}), "cd: nowhere: no such directory.\n");
  EXPECT_EQ(run({"find", "x"}), "find: x: no such file or directory.\n");
  EXPECT_EQ(run({"tree", "x"}), "tree: x: No such file or directory.\n");
  EXPECT_EQ(run({"cat"}), "too few arguments\n");
  EXPECT_EQ(run({"pwd", "x"}), "unrecognized arguments: 'x'\n");
  EXPECT_EQ(run({"tre"}), "invalid choice: 'tre': did you mean 'tree'?\n");
  EXPECT_TRUE(run({"rm"}).starts_with("invalid choice: 'rm' (choose from 'cat'"));
  EXPECT_EQ(run({"man", "rm"}), "man: unknown command rm. Type help to get a list of commands.\n");
  EXPECT_EQ(run({"history", "x"}), "could not convert 'x' to a number\n");
  EXPECT_EQ(run({"", ""}), "");
  EXPECT_FALSE(shell.ended());
}

TEST_F(ShellTest, remembers_lines_until_it_is_left) {
  shell.run_line("pwd");
  shell.run_line("  ");
  shell.run_line("ls  image");
  out.str("");
  shell.run_line("history 2");
  EXPECT_EQ(out.str(), "    2  ls  image\n    3  history 2\n");
  EXPECT_TRUE(run({"help"}).find("cat targets") != std::string::npos);
  EXPECT_TRUE(run({"man", "ls"}).starts_with("ls: List metadata nodes."));
  shell.run_line("exit");
  EXPECT_TRUE(shell.ended());
  std::ostringstream alone;
  Shell(example(), alone).run({"exit"});  // there is nothing to leave
  EXPECT_TRUE(alone.str().starts_with("invalid choice: 'exit'")) << alone.str();
}

// --- the tool

Output run_on(io::FileSystem& files, const std::vector<std::string>& arguments) { return output_of("metadata-shell", files, arguments); }

const std::string snapshot = std::string(CASTELLAN_SOURCE_DIR) + "/test/golden/real/controller/__cluster_metadata-0/00000000000000000172-0000000001.checkpoint";

TEST(MetadataShell, shows_what_a_snapshot_of_apache_kafka_has) {
  const auto files = io::make_posix_file_system();
  const auto show = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"-s", snapshot});
    const Output output = run_on(*files, std::move(words));
    EXPECT_EQ(output.code, 0);
    EXPECT_EQ(output.err, "");
    return output.out;
  };
  EXPECT_EQ(show({"ls", "/image"}), "acls\nclientQuotas\ncluster\nconfigs\ndelegationToken\nfeatures\nproducerIds\nprovenance\nscram\ntopics\n");
  EXPECT_EQ(show({"cat", "/image/features/metadataVersion"}), "Optional[4.4-IV2]\n");
  EXPECT_EQ(show({"ls", "/image/scram"}), "SCRAM-SHA-256\nSCRAM-SHA-512\n");
  EXPECT_TRUE(show({"cat", "/image/scram/SCRAM-SHA-256/alice"}).starts_with("ScramCredentialData(salt="));
  EXPECT_TRUE(show({"cat", "/image/topics/byName/*/0"}).starts_with("PartitionRegistration(replicas=["));
  EXPECT_TRUE(show({"cat", "/image/cluster/controllers/1"}).starts_with("ControllerRegistration(id=1, incarnationId="));
  EXPECT_TRUE(run_on(*files, {"-s", snapshot, "--at-offset", "5", "ls"}).err.contains("a snapshot has no earlier offsets"));
  // Everything there can be looked at.
  EXPECT_EQ(show({"find", "/"}).find("no such"), std::string::npos);
  EXPECT_GT(show({"tree", "/"}).size(), 4000u);
}

TEST(MetadataShell, refuses_files_that_are_not_there_or_belong_to_a_running_node) {
  io::MemoryFileSystem files;
  EXPECT_EQ(run_on(files, {}).code, 1);
  EXPECT_EQ(run_on(files, {"--what", "-s", "/x"}).code, 1);
  EXPECT_EQ(run_on(files, {"--help"}).code, 0);
  const Output missing = run_on(files, {"--snapshot=/d/__cluster_metadata-0/x.checkpoint", "ls"});
  EXPECT_EQ(missing.code, 1);
  EXPECT_NE(missing.err.find("x.checkpoint"), std::string::npos) << missing.err;

  ASSERT_TRUE(files.make_directories("/d/__cluster_metadata-0"));
  const auto lock = files.lock("/d/.lock");
  ASSERT_TRUE(lock);
  const Output locked = run_on(files, {"-s", "/d/__cluster_metadata-0/x.checkpoint", "ls"});
  EXPECT_EQ(locked.code, 1);
  EXPECT_NE(locked.err.find("No broker or controller may use the directory"), std::string::npos) << locked.err;
}

TEST(MetadataShell, passes_over_what_it_cannot_read_and_says_so) {
  io::MemoryFileSystem files;
  ASSERT_TRUE(files.make_directories("/d/m"));
  record::BatchBuilder builder({});
  builder.append(0, std::nullopt, as_bytes("nothing that it knows"));
  ASSERT_TRUE(files.replace_file("/d/m/00000000000000000000.log", builder.finish()));
  const Output output = run_on(files, {"-s", "/d/m/00000000000000000000.log", "cat", "/image/features/metadataVersion"});
  EXPECT_EQ(output.out, "Optional.empty\n");
  EXPECT_NE(output.err.find("1 records of"), std::string::npos) << output.err;
}

}  // namespace shell_shell_test
}  // namespace castellan::cli
