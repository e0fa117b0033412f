// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/cluster_source.h"

#include <gtest/gtest.h>

#include <sstream>

#include "protocol/record/builder.h"
#include "system/io/memory/memory_file_system.h"
#include "tools/shell/shell_session.h"
#include "tools/tool_testing.h"

namespace castellan::cli {
namespace shell_cluster_source_test {

image::MetadataRecord topic(const std::string& name) {
  return {.message = wire::TopicRecord{.name = name, .topic_id = Uuid{0x4000, static_cast<uint64_t>(name[0])}}};
}

image::MetadataRecord retention(const std::string& name, std::optional<std::string> value) {
  return {.message = wire::ConfigRecord{
              .resource_type = 2, .resource_name = name, .name = "retention.ms", .value = std::move(value)}};
}

Bytes batch_at(int64_t offset, int32_t epoch, const image::MetadataRecords& records) {
  record::BatchBuilder builder({.base_offset = offset, .leader_epoch = epoch});
  for (const auto& each : records) builder.append(0, std::nullopt, image::encode_metadata_record(each));
  return builder.finish();
}

// A leader that sends one batch, or 50 bytes of a snapshot, with each response.
class TestQuorum final : public QuorumReader {
 public:
  TestQuorum() { commit({{.message = wire::NoOpRecord{}}}); }

  void append(const image::MetadataRecords& records) { log.push_back(batch_at(end(), epoch, records)); }
  void commit(const image::MetadataRecords& records) {
    append(records);
    high_watermark = end();
  }
  void take_snapshot(const image::MetadataRecords& records) {
    snapshots[{high_watermark, epoch}] = batch_at(0, epoch, records);
  }
  int64_t end() const { return log.empty() ? 0 : record::BatchView(log.back()).next_offset(); }

  Result<Fetched> fetch(Position position, Offset, std::chrono::milliseconds) override {
    if (down) return fail(ErrorCode::REQUEST_TIMED_OUT, "timed out");
    Fetched response{.high_watermark = Offset{high_watermark}, .log_start = Offset{start}};
    if (!snapshots.empty() && position.offset.value < std::max<int64_t>(start, 1)) {
      response.snapshot = {Offset{snapshots.rbegin()->first.first}, Epoch{snapshots.rbegin()->first.second}};
      return response;
    }
    response.diverges = position.offset.value > end();
    for (const Bytes& bytes : log) {
      const record::BatchView batch(bytes);
      if (batch.next_offset() > position.offset.value) {
        response.batches = response.diverges ? Bytes() : bytes;
        break;
      }
      response.diverges |= position.last_epoch && batch.leader_epoch() > position.last_epoch->value;
    }
    return response;
  }
  Result<std::optional<SnapshotPiece>> fetch_snapshot(Snapshot snapshot, int64_t position) override {
    const auto found = snapshots.find({snapshot.end_offset.value, snapshot.epoch.value});
    if (found == snapshots.end() || (position > 0 && broken_downloads-- > 0)) return std::nullopt;
    const BytesView rest = BytesView(found->second).subspan(static_cast<size_t>(position));
    return SnapshotPiece{to_bytes(rest.first(std::min<size_t>(rest.size(), 50))), std::ssize(found->second)};
  }

  std::vector<Bytes> log;
  std::map<std::pair<int64_t, int32_t>, Bytes> snapshots;
  int64_t start = 0;
  int64_t high_watermark = 0;
  int32_t epoch = 1;
  int broken_downloads = 0;
  bool down = false;
};

class LiveShellTest : public testing::Test {
 protected:
  static std::string topics(const Result<image::ImagePtr>& image) {
    if (!image) return image.error().message;
    std::string names;
    for (const auto& [name, id] : (*image)->topics.ids) names += name;
    return names;
  }
  // What it prints, or its error.
  std::string run(const std::string& line) {
    out_.str("");
    const auto done = session_.run_line(line);
    return done ? out_.str() : done.error().message;
  }

  std::ostringstream out_;
  std::ostringstream err_;
  std::unique_ptr<TestQuorum> owned_ = std::make_unique<TestQuorum>();
  TestQuorum& quorum_ = *owned_;
  ClusterSource source_{std::move(owned_), err_};
  std::function<bool()> stop_watching_;
  ShellSession session_{
      source_, out_, err_, {.interactive = true, .stop_watching = [this] { return stop_watching_(); }}};
};

TEST_F(LiveShellTest, shows_only_what_is_committed) {
  quorum_.commit({topic("a")});
  quorum_.append({topic("b")});
  EXPECT_EQ(topics(source_.latest()), "a");
  EXPECT_EQ(topics(source_.latest()), "a");
  quorum_.high_watermark = quorum_.end();
  EXPECT_EQ(topics(source_.latest()), "ab");
}

TEST_F(LiveShellTest, drops_what_the_next_leader_has_replaced) {
  ASSERT_TRUE(source_.latest());
  quorum_.append({topic("a")});
  EXPECT_EQ(source_.next().value(), nullptr);
  quorum_.log.pop_back();
  quorum_.epoch = 2;
  quorum_.commit({topic("b")});
  EXPECT_EQ(topics(source_.latest()), "b");
}

TEST_F(LiveShellTest, says_when_committed_records_were_replaced) {
  quorum_.commit({topic("a")});
  ASSERT_TRUE(source_.latest());
  quorum_.log.pop_back();
  EXPECT_TRUE(topics(source_.latest()).contains("Start the shell again"));
}

TEST_F(LiveShellTest, hides_an_open_metadata_transaction) {
  quorum_.commit({{.message = wire::BeginTransactionRecord{}}, topic("a")});
  EXPECT_EQ(topics(source_.latest()), "");
  quorum_.commit({{.message = wire::EndTransactionRecord{}}});
  EXPECT_EQ(topics(source_.latest()), "a");
}

TEST_F(LiveShellTest, loads_a_snapshot_when_it_has_fallen_behind_the_log_and_retries_the_download) {
  ASSERT_TRUE(source_.latest());
  quorum_.commit({topic("a")});
  quorum_.take_snapshot({topic("a")});
  quorum_.start = quorum_.end();
  quorum_.commit({topic("b")});
  quorum_.broken_downloads = 100;
  EXPECT_TRUE(topics(source_.latest()).contains("cannot be downloaded"));
  quorum_.broken_downloads = 2;
  EXPECT_EQ(topics(source_.latest()), "ab");
}

TEST_F(LiveShellTest, refuses_an_incomplete_snapshot) {
  quorum_.take_snapshot({topic("a")});
  quorum_.snapshots.begin()->second.pop_back();
  EXPECT_TRUE(topics(source_.latest()).contains("is incomplete"));
}

TEST_F(LiveShellTest, goes_back_to_any_offset_that_the_leader_still_has) {
  quorum_.commit({topic("a"), topic("b")});
  quorum_.take_snapshot({topic("a"), topic("b")});
  quorum_.epoch = 4;
  quorum_.commit({topic("c"), topic("d")});
  quorum_.take_snapshot({topic("a"), topic("b"), topic("c"), topic("d")});
  quorum_.commit({topic("e")});
  quorum_.append({topic("f")});
  for (const int offset : {1, 2, 5, 4, 0, 3})
    EXPECT_EQ(topics(source_.at(Offset{offset})), std::string("abcde").substr(0, static_cast<size_t>(offset)));
  EXPECT_EQ(topics(source_.at(Offset{6})), "offset 6 is not committed: the last committed offset is 5");
  quorum_.start = 3;
  EXPECT_EQ(topics(source_.at(Offset{3})), "abc");
  EXPECT_EQ(topics(source_.at(Offset{2})), "ab");
  EXPECT_EQ(topics(source_.at(Offset{1})), "offset 1 is not available any more: the oldest one is 2");
  quorum_.snapshots.erase(quorum_.snapshots.begin());
  EXPECT_EQ(topics(source_.at(Offset{3})), "offset 3 is not available any more: the oldest one is 4");
}

TEST_F(LiveShellTest, warns_of_records_that_it_cannot_use) {
  quorum_.commit({{.message = wire::PartitionChangeRecord{}}, topic("a")});
  EXPECT_EQ(topics(source_.latest()), "a");
  EXPECT_TRUE(err_.str().starts_with("1 metadata records")) << err_.str();
}

TEST_F(LiveShellTest, each_command_sees_the_metadata_of_its_moment) {
  EXPECT_EQ(run("cd /image/topics/byName"), "");
  quorum_.commit({topic("a")});
  EXPECT_EQ(run("ls"), "a\n");
  quorum_.down = true;
  EXPECT_EQ(run("ls"), "timed out");
  EXPECT_EQ(run("pwd"), "/image/topics/byName\n");
}

TEST_F(LiveShellTest, diff_shows_what_was_added_changed_and_removed) {
  quorum_.commit({topic("a"), retention("a", "1"), retention("a", "2"), retention("a", std::nullopt)});
  const std::string path = "/image/configs/TOPIC:a/retention.ms";
  EXPECT_EQ(run("diff 1 2"), "+ " + path + ": 1\n");
  EXPECT_EQ(run("diff 3 2"), "- " + path + ": 2\n+ " + path + ": 1\n");
  EXPECT_EQ(run("diff 3 4"), "- " + path + ": 2\n");
  EXPECT_EQ(run("diff 1 4"), "");
  EXPECT_EQ(run("diff 0 2 image/topics/*/*/name"), "+ /image/topics/byName/a/name: a\n");
  EXPECT_TRUE(run("diff 0 2 /image/topics/byId").starts_with("+ /image/topics/byId/"));
  EXPECT_EQ(run("diff 0"), "too few arguments\n");
  EXPECT_TRUE(run("diff -1 2").starts_with("diff: '-1' is not an offset"));
  EXPECT_TRUE(run("diff 0 9").starts_with("offset 9 is not committed"));
}

TEST_F(LiveShellTest, diff_names_only_the_partition_that_changed) {
  const Uuid id = std::get<wire::TopicRecord>(topic("a").message).topic_id;
  const auto partition = [&](int32_t index) -> image::MetadataRecord {
    return {.message = wire::PartitionRecord{.partition_id = index, .topic_id = id, .replicas = {1}, .isr = {1}}};
  };
  quorum_.commit({topic("a"), partition(0), partition(1)});
  quorum_.commit({{.message = wire::PartitionChangeRecord{.partition_id = 1, .topic_id = id, .leader = 1}}});
  const std::string lines = run("diff 3 4");
  EXPECT_TRUE(lines.starts_with("- /image/topics/byName/a/1: ") && lines.contains("\n+ /image/topics/byName/a/1: "));
  EXPECT_EQ(std::ranges::count(lines, '\n'), 2) << lines;
}

TEST_F(LiveShellTest, watch_shows_each_batch_that_changes_its_path) {
  quorum_.commit({topic("a")});
  int turn = 0;
  stop_watching_ = [&] {
    if (++turn > 1) return turn > 10;
    quorum_.commit({retention("a", "1")});
    quorum_.commit({topic("b")});
    quorum_.commit({retention("a", std::nullopt)});
    return false;
  };
  EXPECT_EQ(run("watch /image/configs"),
            "@ offset 2\n+ /image/configs/TOPIC:a/retention.ms: 1\n"
            "@ offset 4\n- /image/configs/TOPIC:a/retention.ms: 1\n");
  stop_watching_ = [&] { return quorum_.down = true, false; };
  EXPECT_EQ(run("watch"), "timed out");
}

TEST_F(LiveShellTest, completes_commands_and_paths) {
  using Words = std::vector<std::string>;
  quorum_.commit({topic("ab"), topic("bc")});
  run("cd /image");
  const Shell& shell = session_.shell();
  EXPECT_EQ(shell.completions(" c"), (Words{"cat", "cd"}));
  EXPECT_EQ(shell.completions("man w"), Words{"watch"});
  EXPECT_EQ(shell.completions("ls pro"), (Words{"producerIds/", "provenance"}));
  EXPECT_EQ(shell.completions("ls / /image/topics/byName/a"), Words{"/image/topics/byName/ab/"});
  EXPECT_EQ(shell.completions("ls topics/byName/").size(), 2U);
  EXPECT_EQ(shell.completions("ls provenance/"), Words{});
}

TEST(MetadataShellArguments, at_offset_and_diff_work_on_a_log_segment) {
  io::MemoryFileSystem files;
  ASSERT_TRUE(files.make_directories("/d/m"));
  ASSERT_TRUE(files.replace_file("/d/m/x.log", batch_at(5, 1, {topic("a"), retention("a", "1"), topic("b")})));
  const auto run = [&](std::vector<std::string> words) {
    words.insert(words.begin(), {"-s", "/d/m/x.log"});
    const Output output = output_of("metadata-shell", files, words);
    EXPECT_EQ(output.code, output.err.empty() ? 0 : 1);
    return output.out + output.err;
  };
  EXPECT_EQ(run({"--at-offset=6", "ls", "/image/topics/byName"}), "a\n");
  EXPECT_EQ(run({"diff", "5", "6"}), "+ /image/configs/TOPIC:a/retention.ms: 1\n");
  EXPECT_TRUE(run({"--at-offset", "4", "ls"}).contains("begins at offset 5"));
  EXPECT_TRUE(run({"--at-offset", "8", "ls"}).contains("ends before offset 8"));
  EXPECT_TRUE(run({"watch"}).contains("a file does not change"));
  EXPECT_TRUE(run({"--at-offset", "6", "watch"}).contains("cannot be used with --at-offset"));
}

TEST(MetadataShellArguments, that_contradict_each_other_are_refused) {
  io::MemoryFileSystem files;
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases{
      {{"-s", "/x", "-C", "1@localhost:1"}, "give either a file"},
      {{"-C", "1@localhost:1", "--bootstrap-controller=localhost:2"},
       "--controllers and --bootstrap-controller mean the same"},
      {{"-s", "/x", "-c", "/y"}, "--config is for the connection"},
      {{"-s", "/x", "--at-offset", "x"}, "'x' is not an offset"},
      {{"-C"}, "-C needs a value"},
      {{"-C", "1@localhost"}, "localhost is no address"},
      {{"-C", "localhost:1", "--command-config", "/missing"}, "/missing"}};
  for (const auto& [arguments, message] : cases) {
    const Output output = output_of("metadata-shell", files, arguments);
    EXPECT_EQ(output.code, 1) << message;
    EXPECT_TRUE(output.err.contains(message)) << output.err;
  }
}

}  // namespace shell_cluster_source_test
}  // namespace castellan::cli
