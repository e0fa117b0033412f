// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/write_behind_files.h"

#include <gtest/gtest.h>

#include <future>
#include <shared_mutex>

#include "common/base/prng.h"
#include "system/io/cached_reads.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::io {
namespace write_behind_files_test {

using Operation = MemoryFileSystem::Operation;

// While it hangs, everything that opens or changes something under /a waits.
class HangingDisk final : public ForwardingFiles {
 public:
  using ForwardingFiles::ForwardingFiles;

  void hang() { gate_.lock(); }
  void resume() { gate_.unlock(); }

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
    TRY(auto file, pass(path).open(path, mode));
    return std::make_unique<HangingFile>(*this, std::move(file));
  }
  Result<void> make_directories(const std::string& path) override { return pass(path).make_directories(path); }
  Result<void> remove(const std::string& path) override { return pass(path).remove(path); }
  Result<void> remove_all(const std::string& path) override { return pass(path).remove_all(path); }
  Result<void> rename(const std::string& from, const std::string& to) override { return pass(to).rename(from, to); }

 private:
  struct HangingFile final : ForwardingFile {
    HangingFile(HangingDisk& disk, std::shared_ptr<File> below) : ForwardingFile(std::move(below)), disk(disk) {}
    using ForwardingFile::write_at;
    Result<void> write_at(uint64_t position, BytesView bytes) override {
      disk.pass(path());
      return ForwardingFile::write_at(position, bytes);
    }
    HangingDisk& disk;
  };
  FileSystem& pass(const std::string& path) {
    if (path.starts_with("/a")) const std::shared_lock lock(gate_);
    return below();
  }

  std::shared_mutex gate_;
};

struct Bench {
  explicit Bench(ChangeQueue::Limits limits = {.usual_wait = {}, .wait_budget = {}})
      : files(disk, {.directories = {"/a", "/b"},
                     .size_of = [this](const std::string& path) -> Result<uint64_t> {
                       TRY(const auto file, memory.open(path, OpenMode::read_only));
                       return file->size();
                     },
                     .limits = limits}) {
    for (const auto* path : {"/a", "/b"}) EXPECT_TRUE(memory.make_directories(path));
    EXPECT_TRUE(memory.replace_file("/a/old", as_bytes("old")));
    WriteBehindFiles::set_event_loop(true);
    files.start(
        {.on_shortage = [this](const std::string& directory, const Error& /*error*/) { shortages += directory; },
         .on_behind = [](const std::string& /*directory*/) {}});
  }
  ~Bench() { WriteBehindFiles::set_event_loop(false); }

  std::shared_ptr<File> open(const std::string& path) { return *files.open(path, OpenMode::create); }
  std::string on_disk(const std::string& path) { return std::string(as_text(memory.read_file(path).value())); }

  MemoryFileSystem memory;
  HangingDisk disk{memory};
  std::string shortages;
  WriteBehindFiles files;
};

TEST(WriteBehindFiles, a_disk_that_responds_in_time_gives_its_real_results) {
  Bench bench({.usual_wait = std::chrono::minutes(1)});
  const auto file = bench.open("/a/log");
  ASSERT_TRUE(file->write_at(0, as_bytes("one")));
  EXPECT_EQ(bench.on_disk("/a/log"), "one");
  bench.memory.set_capacity(0);
  EXPECT_TRUE(is_no_space(file->write_at(3, as_bytes("two")).error()));
  EXPECT_FALSE(bench.files.is_any_behind());
}

TEST(WriteBehindFiles, a_sync_waits_for_the_deferred_writes_of_its_own_directory_only) {
  Bench bench;
  bench.disk.hang();
  const auto late = bench.open("/a/log"), other = bench.open("/b/log");
  EXPECT_TRUE(late->write_at(0, as_bytes("late")));
  EXPECT_TRUE(other->write_at(0, as_bytes("other")));
  auto synced = std::async(std::launch::async, [&] { return late->sync() ? bench.on_disk("/a/log") : ""; });
  EXPECT_TRUE(std::async(std::launch::async, [&] { return other->sync(); }).get());
  EXPECT_TRUE(bench.files.is_behind("/a/log"));
  EXPECT_FALSE(bench.files.is_behind("/b/log"));
  bench.disk.resume();
  EXPECT_EQ(synced.get(), "late");
}

TEST(WriteBehindFiles, a_read_of_a_file_that_is_not_open_yet_is_a_cold_read) {
  Bench bench;
  bench.disk.hang();
  const auto file = bench.open("/a/old");
  Bytes buffer(3);
  EXPECT_EQ(file->size(), 3U);
  EXPECT_TRUE(is_delayed(file->read_at(0, buffer).error()));
  {
    const CachedReads reads;
    EXPECT_FALSE(file->read_at(0, buffer));
    EXPECT_EQ(reads.missing().size(), 1U);
  }
  auto read = std::async(std::launch::async, [&] { return file->read_at(0, buffer); });
  bench.disk.resume();
  EXPECT_EQ(read.get(), 3U);
}

TEST(WriteBehindFiles, refuses_writes_beyond_its_memory_limit_and_still_truncates) {
  Bench bench({.usual_wait = {}, .wait_budget = {}, .bytes = 100});
  bench.disk.hang();
  const auto file = bench.open("/a/log");
  EXPECT_TRUE(file->write_at(0, Bytes(100)));
  EXPECT_TRUE(is_delayed(file->write_at(100, Bytes(1)).error()));
  EXPECT_TRUE(file->truncate(100));
  bench.disk.resume();
}

TEST(WriteBehindFiles, after_a_deferred_change_has_failed_nothing_later_reaches_the_disk) {
  for (const int error_number : {EIO, ENOSPC}) {
    Bench bench({.usual_wait = {}, .wait_budget = {}, .shortage_timeout = {}});
    bench.disk.hang();
    const auto file = bench.open("/a/log");
    EXPECT_TRUE(file->write_at(0, as_bytes("lost")));
    EXPECT_TRUE(bench.files.remove("/a/old"));
    bench.memory.fail_when([error_number](Operation operation, const std::string& /*path*/) {
      return operation == Operation::write ? std::optional(error_number) : std::nullopt;
    });
    bench.disk.resume();
    const auto synced = file->sync();
    ASSERT_FALSE(synced);
    EXPECT_FALSE(is_shortage(synced.error()));
    EXPECT_TRUE(bench.files.is_behind("/a"));
    EXPECT_FALSE(bench.files.make_directories("/a/new"));
    EXPECT_TRUE(bench.memory.exists("/a/old"));
  }
}

TEST(WriteBehindFiles, a_deferred_write_that_finds_no_space_is_repeated) {
  Bench bench;
  bench.disk.hang();
  const auto file = bench.open("/a/log");
  EXPECT_TRUE(file->write_at(0, as_bytes("kept")));
  bench.memory.fail_when([is_first = true](Operation operation, const std::string& /*path*/) mutable {
    return operation == Operation::write && std::exchange(is_first, false) ? std::optional(ENOSPC) : std::nullopt;
  });
  bench.disk.resume();
  EXPECT_TRUE(file->sync());
  EXPECT_EQ(bench.on_disk("/a/log"), "kept");
  EXPECT_EQ(bench.shortages, "/a");
}

TEST(WriteBehindFiles, a_write_to_a_full_disk_is_refused_and_not_deferred) {
  Bench bench;
  const auto file = bench.open("/a/log");
  ASSERT_TRUE(file->sync());
  bench.memory.set_capacity(1000);
  for (int i = 0; i < 100; ++i) ASSERT_FALSE(file->write_at(0, Bytes(2000)));
  bench.disk.hang();
  EXPECT_TRUE(bench.files.rename("/a/old", "/a/old.deleted"));
  const auto written = file->write_at(0, Bytes(2000));
  EXPECT_TRUE(!written && is_no_space(written.error()));
  bench.disk.resume();
  EXPECT_TRUE(file->sync());
}

// One random operation, and what it has seen.
std::string operate(FileSystem& files, std::shared_ptr<File>& file, Prng random) {
  const auto folder = [&] { return fmt::format("/a/d{}", random.below(2)); };
  const auto path = [&] { return fmt::format("{}/f{}", folder(), random.below(3)); };
  const auto outcome = [](const auto& result) -> std::string {
    return result ? "done" : is_delayed(result.error()) ? "delayed" : "failed";
  };
  const auto action = random.below(12);
  const std::string one = action == 9 ? folder() : path(), other = action == 9 ? folder() : path();
  if (action >= 7 && action <= 10) file.reset();  // a log does not write to a file whose name it has changed
  switch (action) {
    case 0: return outcome(files.make_directories(parent(one)));
    case 1:
    case 2: {
      auto opened = files.open(one, action == 1 ? OpenMode::create : OpenMode::read_write);
      if (opened) file = std::move(*opened);
      return outcome(opened);
    }
    case 3:
    case 4: return file ? outcome(file->write_at(random.below(20), Bytes(5, static_cast<uint8_t>(random.next())))) : "";
    case 5: return file ? outcome(file->truncate(random.below(20))) : "";
    case 6: {
      Bytes buffer(12);
      const auto read = file ? file->read_at(random.below(15), buffer) : Result<size_t>(0);
      return read ? std::string(as_text(buffer).substr(0, *read)) : outcome(read);
    }
    case 7: return outcome(files.remove(one));
    case 8: return one != other && files.exists(parent(other)) ? outcome(files.rename(one, other)) : "";
    case 9: return files.exists(other) ? "" : outcome(files.rename(one, other));
    case 10: return random.chance(0.3) ? outcome(files.remove_all(parent(one))) : "";
    default: {
      const auto entries = files.list(parent(one));
      std::string names = outcome(entries);
      for (const auto& entry : entries.value_or(std::vector<DirectoryEntry>{})) names += entry.name;
      return entries ? names + (files.exists(one) ? "+" : "-") : names;
    }
  }
}

TEST(WriteBehindFiles, a_loop_sees_what_it_would_see_on_a_fast_disk) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    Bench bench;
    MemoryFileSystem model;
    ASSERT_TRUE(model.make_directories("/a"));
    std::shared_ptr<File> file, model_file;
    for (uint64_t step = 0; step < 120; ++step) {
      if (step % 40 == 15) bench.disk.hang();
      if (step % 40 == 39) bench.disk.resume();
      const Prng random(seed * 1000 + step);
      const std::string seen = operate(bench.files, file, random), expected = operate(model, model_file, random);
      EXPECT_TRUE(seen == "delayed" || seen == expected) << seed << " " << step << ": " << seen << ", " << expected;
    }
    bench.files.stop();
    for (const auto* path : {"/a/d0/f0", "/a/d0/f1", "/a/d0/f2", "/a/d1/f0", "/a/d1/f1", "/a/d1/f2"})
      ASSERT_EQ(bench.memory.read_file(path).value_or(Bytes{1}), model.read_file(path).value_or(Bytes{1})) << seed;
  }
}

}  // namespace write_behind_files_test
}  // namespace castellan::io
