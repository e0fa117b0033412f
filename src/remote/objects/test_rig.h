// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a writer and a reader on a store in memory. One thread runs the loop, the workers and the store. The loop
// keeps its order, and the other tasks run in a random one.

#pragma once

#include <gtest/gtest.h>

#include <deque>

#include "protocol/record/builder.h"
#include "remote/objects/reader.h"
#include "remote/objects/writer.h"
#include "system/io/memory/memory_file_system.h"
#include "system/io/memory/memory_object_store.h"

namespace castellan::objects::testing {

using Operation = io::MemoryObjectStore::Operation;
using StoreFault = io::MemoryObjectStore::Fault;

template <class T>
ErrorCode code_of(const Result<T>& result) {
  return result ? ErrorCode::NONE : result.error().code;
}

// It throws if there is no value, which fails the test with the error's message.
template <class T>
T must(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

struct PemPair {
  Bytes public_key;
  Bytes private_key;
};
// Each number has its own RSA key, which is made at its first use.
const PemPair& pem_pair(int number, unsigned bits = 2048);
void add_key_pair(Settings& settings, const std::string& id, int number);

// A local segment. The timestamp of each record is ten times its offset.
struct LocalSegment {
  explicit LocalSegment(int64_t start_offset = 100);
  void add(const Bytes& batch, int64_t end_offset);
  void add_batches(int count, int records, size_t value_bytes, record::Compression codec = record::Compression::none);
  catalog::SegmentPtr shared() const { return std::make_shared<catalog::RemoteSegment>(segment); }

  catalog::RemoteSegment segment;
  Bytes bytes;
  std::vector<size_t> positions;  // of the batches
  SegmentSource source;           // It has no file yet.
};
// It has 40 batches of 5 records, and about 45 KB.
LocalSegment usual_segment(int64_t start_offset = 100);

class Rig : private io::Loop, private io::Workers, private io::Clock {
 public:
  struct Request {
    Operation operation;
    std::string key;
  };
  struct Consumed {
    Bytes bytes;
    int64_t end_offset = 0;
    Result<void> outcome;
  };

  // Chunks have 1,000 bytes, blocks 4,096 and parts 10,000.
  explicit Rig(uint64_t seed = 1);
  ~Rig() override;

  Surroundings surroundings() { return {store, files, *this, *this, *this, deadlines, settings}; }
  // These two are made at their first use, from the settings of that time.
  Writer& writer();
  Reader& reader();
  void restart_reader() { reader_.reset(); }

  bool step();
  // It runs all tasks. No time passes.
  void settle();
  void advance(Duration time);
  MonotonicTime monotonic() const override { return now_; }

  // The first `times` such operations get that fault.
  void inject(Operation operation, std::string_view suffix, StoreFault fault, int times = INT32_MAX);
  void heal() { decide_ = nullptr; }
  int count(Operation operation, std::string_view suffix) const;
  Bytes& object(const catalog::RemoteSegment& segment, std::string_view suffix);

  SegmentSource source_of(const LocalSegment& local);
  Result<std::optional<Bytes>> upload(const LocalSegment& local);
  catalog::SegmentPtr uploaded(const LocalSegment& local);
  Result<void> verify(const catalog::SegmentPtr& segment);
  Result<void> remove(const catalog::SegmentPtr& segment);

  // It repeats a lookup after each on_progress, as a waiting fetch does. If none comes, the result is still pending.
  template <class Lookup>
  auto wait_for(const Lookup& lookup) {
    for (;;) {
      auto result = lookup();
      if (code_of(result) != ErrorCode::OPERATION_NOT_ATTEMPTED || !run_until_progress()) return result;
    }
  }
  Result<Reader::Read> read(const catalog::SegmentPtr& segment, int64_t offset, uint32_t max_bytes = 1 << 20,
                            int64_t limit = INT64_MAX, bool min_one_batch = true);
  // It reads up to the end of the segment, or up to the first error.
  Consumed consume(const catalog::SegmentPtr& segment, int64_t offset = 0, uint32_t max_bytes = 3000);

  Settings settings;
  io::MemoryFileSystem files;
  std::unique_ptr<io::FileSystem> reader_files;  // If it is set, the reader uses it in place of `files`.
  io::MemoryBucket bucket;
  Deadlines deadlines;
  std::vector<Request> requests;
  io::MemoryObjectStore store{bucket, [this](std::function<void()> task) { run(std::move(task)); }};

 private:
  void post(Task task) override { posted_.push_back(std::move(task)); }
  void wake_at(MonotonicTime /*due*/) override {}
  void run(Task task) override { tasks_.push_back(std::move(task)); }
  WallTime wall() const override { return {}; }
  bool run_until_progress();

  Prng random_;
  MonotonicTime now_{1'000'000'000'000};
  std::deque<Task> posted_;
  std::vector<Task> tasks_;
  io::MemoryObjectStore::Hook decide_;
  uint64_t progress_count_ = 0;
  std::optional<Writer> writer_;
  std::optional<Reader> reader_;
};

}  // namespace castellan::objects::testing
