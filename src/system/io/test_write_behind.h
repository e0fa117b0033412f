// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A WriteBehindFiles in memory for tests, without threads. A change runs when a caller waits for it.
//
// Owner: a test. One thread, which counts as an event loop while this object lives.

#pragma once

#include "system/io/memory/memory_file_system.h"
#include "system/io/write_behind_files.h"

namespace castellan::io {

class TestWriteBehind {
 public:
  explicit TestWriteBehind(std::vector<std::string> directories, ChangeQueue::Limits limits = {})
      : files(*disk,
              {.directories = std::move(directories),
               .size_of = [this](const std::string& path) -> Result<uint64_t> {
                 TRY(const auto file, disk->open(path, OpenMode::read_only));
                 return file->size();
               },
               .is_free_space_reliable = [](const std::string& directory) { return directory != "/quota"; },
               .limits = limits,
               .make_runner =
                   [this](const std::string& directory) { return std::make_unique<Runner>(*this, directory); }}) {
    WriteBehindFiles::set_event_loop(true);
  }
  ~TestWriteBehind() { WriteBehindFiles::set_event_loop(false); }

  void fail_writes(int error_number) const {
    disk->fail_when([error_number](MemoryFileSystem::Operation operation, const std::string& /*path*/) {
      return operation == MemoryFileSystem::Operation::write ? std::optional(error_number) : std::nullopt;
    });
  }

  void delay_writes(Duration time) {
    disk->fail_when([this, time](MemoryFileSystem::Operation operation, const std::string& /*path*/) {
      if (operation == MemoryFileSystem::Operation::write) now = now + time;
      return std::optional<int>();
    });
  }

  std::string late_directory;  // Its changes run only for a caller that waits without a deadline.
  int waits = 0;               // Each would change thread twice.
  MonotonicTime now;
  std::shared_ptr<MemoryFileSystem> disk = std::make_shared<MemoryFileSystem>();
  WriteBehindFiles files;

 private:
  class Runner final : public ChangeRunner {
   public:
    Runner(TestWriteBehind& test, std::string directory) : test_(test), directory_(std::move(directory)) {}

    MonotonicTime now() const override { return test_.now; }
    bool start(Lock& /*lock*/, const RunNext& run_next) override {
      run_next_ = run_next;
      return true;
    }
    void wake(Lock& /*lock*/) override {}
    void wait(Lock& lock, MonotonicTime deadline, const std::function<bool()>& is_done) override {
      ++test_.waits;
      if (deadline != MonotonicTime::never() && test_.late_directory == directory_) return;
      while (!is_done() && test_.now <= deadline) {
        if (run_next_(lock) == Progress::shortage) test_.now = test_.now + shortage_backoff;
      }
    }
    void notify() override {}
    void stop(Lock& /*lock*/) override {}

   private:
    TestWriteBehind& test_;
    const std::string directory_;
    RunNext run_next_;
  };
};

}  // namespace castellan::io
