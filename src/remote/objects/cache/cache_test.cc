// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The bounds of the cache, and read-ahead.

#include <spdlog/sinks/ringbuffer_sink.h>
#include <spdlog/spdlog.h>

#include "remote/objects/cache/piece_cache.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::cache_test {

using namespace std::chrono_literals;
using FileOperation = io::MemoryFileSystem::Operation;

// It has about 100 blocks.
LocalSegment long_segment(int64_t start_offset = 100) {
  LocalSegment local(start_offset);
  local.add_batches(370, 5, 200);
  return local;
}

int blocks_of(const LocalSegment& local) { return (local.segment.size + 4095) / 4096; }

TEST(Cache, each_block_is_downloaded_once_for_all_consumers) {
  Rig rig;
  const LocalSegment local = long_segment();
  const auto segment = rig.uploaded(local);
  for (int consumer = 0; consumer < 2; ++consumer) EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
  EXPECT_EQ(rig.count(Operation::get, log_suffix), blocks_of(local));
  EXPECT_EQ(rig.count(Operation::get, manifest_suffix), 1);
  EXPECT_EQ(rig.count(Operation::get, indexes_suffix), 0);
  EXPECT_TRUE(must(rig.files.list("/cache")).empty());
}

TEST(Cache, a_short_read_downloads_little) {
  Rig rig;
  const auto segment = rig.uploaded(long_segment());
  must(rig.read(segment, 1000, 1));
  rig.settle();
  EXPECT_LE(rig.count(Operation::get, log_suffix), 8);
}

TEST(Cache, a_fast_consumer_waits_for_few_round_trips) {
  Rig rig;
  const auto segment = rig.uploaded(long_segment());
  int round_trips = 0;
  for (int64_t offset = 100; offset < segment->end_offset; ++round_trips) {
    rig.inject(Operation::get, log_suffix, StoreFault::hold);
    offset = rig.consume(segment, offset).end_offset;
    rig.heal();
    rig.store.release();
    // Requests that the responses cause belong to the next round trip.
    rig.settle();
  }
  EXPECT_LE(round_trips, 10);
}

TEST(Cache, read_ahead_goes_on_in_the_next_segment) {
  Rig rig;
  const auto first = rig.uploaded(usual_segment(100));
  const auto second = rig.uploaded(usual_segment(300));
  must(rig.wait_for([&] { return rig.reader().read(first, 295, 1, 500, true, second); }));
  rig.settle();
  EXPECT_EQ(must(rig.reader().read(second, 300, 1, 500, true, nullptr)).end_offset, 305);
}

TEST(Cache, read_ahead_can_be_switched_off) {
  Rig rig;
  rig.settings.read_ahead_bytes = 0;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  must(rig.read(segment, 100));
  rig.settle();
  EXPECT_EQ(rig.count(Operation::get, log_suffix), 1);
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

TEST(Cache, read_ahead_does_not_evict_what_other_partitions_have_yet_to_read) {
  constexpr int partitions = 12;
  for (const uint64_t blocks_per_partition : {2, 3, 4, 6, 10}) {
    SCOPED_TRACE(blocks_per_partition);
    Rig rig;
    rig.settings.cache_bytes = partitions * blocks_per_partition * 4096;
    std::map<catalog::SegmentPtr, int64_t> offsets;
    std::vector<catalog::SegmentPtr> segments;
    int blocks = 0;
    for (int index = 0; index < partitions; ++index) {
      LocalSegment local = usual_segment(1000 * index);
      local.segment.partition.index = index;
      blocks += blocks_of(local);
      offsets[segments.emplace_back(rig.uploaded(local))] = local.segment.start_offset;
    }
    // A fetch looks at all its partitions before any download has ended.
    for (const auto& segment : segments) ASSERT_FALSE(rig.reader().read(segment, 0, 1, INT64_MAX, true, nullptr));
    for (int batch = 0; batch < 40; ++batch) {
      for (const auto& segment : segments) offsets[segment] = must(rig.read(segment, offsets[segment], 1)).end_offset;
    }
    EXPECT_EQ(rig.count(Operation::get, log_suffix), blocks);
  }
}

TEST(Cache, its_files_stay_within_its_size_and_are_closed_when_nobody_reads) {
  Rig rig;
  rig.settings.cache_bytes = 64 << 10;
  const auto segment = rig.uploaded(long_segment());
  std::map<std::weak_ptr<const io::File>, uint64_t, std::owner_less<>> sizes;
  const auto open_bytes = [&] {
    rig.settle();
    uint64_t bytes = 0;
    for (const auto& [file, size] : sizes) bytes += file.expired() ? 0 : size;
    return bytes;
  };
  for (int64_t offset = 100; offset < segment->end_offset;) {
    const auto read = must(rig.read(segment, offset, 1));
    offset = read.end_offset;
    sizes[read.data.file] = must(read.data.file->size());
    EXPECT_LE(open_bytes(), rig.settings.cache_bytes);
  }
  EXPECT_GT(open_bytes(), 0u);
  rig.advance(6min);
  EXPECT_EQ(open_bytes(), 0u);
  EXPECT_EQ(rig.deadlines.size(), 0u);
}

TEST(Cache, data_that_a_fetch_holds_survives_its_eviction) {
  Rig rig;
  rig.settings.cache_bytes = 0;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  const auto held = must(rig.read(segment, 100, 1));
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
  EXPECT_EQ(must(held.data.load()), to_bytes(BytesView(local.bytes).first(local.positions[1])));
}

TEST(Cache, reads_go_on_when_the_disk_is_full_or_fails) {
  const LocalSegment local = usual_segment();
  for (const FileOperation failing : {FileOperation::make_directory, FileOperation::open, FileOperation::write}) {
    Rig rig;
    const auto segment = rig.uploaded(local);
    rig.files.fail_when([&](FileOperation operation, const std::string&) {
      return operation == failing ? std::optional(ENOSPC) : std::nullopt;
    });
    const auto log = std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(10);
    spdlog::default_logger()->sinks().push_back(log);
    EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
    spdlog::default_logger()->sinks().pop_back();
    const auto lines = log->last_formatted();
    ASSERT_EQ(lines.size(), 1U);
    EXPECT_TRUE(lines[0].contains("cannot use /cache")) << lines[0];
  }
}

TEST(Cache, a_file_that_cannot_be_read_is_replaced) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  const auto first = must(rig.read(segment, 100));
  rig.settle();
  rig.files.fail_when([](FileOperation operation, const std::string&) {
    return operation == FileOperation::read ? std::optional(EIO) : std::nullopt;
  });
  EXPECT_FALSE(first.data.load());
  rig.files.fail_when(nullptr);
  EXPECT_NE(must(rig.read(segment, 100)).data.file, first.data.file);
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

TEST(Cache, the_tables_of_a_large_cache_take_at_most_64_mib) {
  constexpr uint64_t capacity = uint64_t{16} << 30;
  constexpr uint64_t table_bytes = 1 << 20;
  io::MemoryFileSystem disk;
  disk.set_capacity(2 * capacity);
  CacheFiles files(disk, "/cache", capacity);
  PieceCache cache(capacity, [](const auto& /*file*/) {});
  const Uuid segment{1, 1};
  for (int64_t offset = 0; offset < 100; ++offset) {
    cache.insert(segment, std::make_shared<Piece>(Piece{.from_offset = offset,
                                                        .next = {.offset = offset + 1},
                                                        .place = files.append(as_bytes("batch"), table_bytes),
                                                        .batches = {{.end_offset = 1, .size = 5}}}));
    ASSERT_TRUE(cache.make_room(0, {}));
  }
  EXPECT_FALSE(cache.holding(segment, 100 - 65));
  EXPECT_TRUE(cache.holding(segment, 100 - 60));
}

TEST(Cache, it_leaves_the_last_free_space_to_the_logs) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  rig.files.set_capacity(local.bytes.size() * 21 / 20);
  const uint64_t before = must(rig.files.disk_space("/")).usable_bytes;
  rig.files.fail_when([](FileOperation operation, const std::string&) {
    EXPECT_NE(operation, FileOperation::write);
    return std::nullopt;
  });
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
  EXPECT_EQ(must(rig.files.disk_space("/")).usable_bytes, before);
}

// Consumers begin at random offsets of three segments, and the store fails now and then.
TEST(Cache, many_consumers_get_their_batches_through_a_cache_of_any_size) {
  std::vector<LocalSegment> locals = {usual_segment(100), usual_segment(300), LocalSegment(500)};
  locals[2].add_batches(8, 5, 2000);
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    Rig rig(seed);
    Prng random(seed);
    rig.settings.cache_bytes = std::array{0, 3000, 10000, 40000, 1 << 20}[seed % 5];
    rig.settings.compresses = seed % 2 == 1;
    const std::array<catalog::SegmentPtr, 4> segments = {rig.uploaded(locals[0]), rig.uploaded(locals[1]),
                                                         rig.uploaded(locals[2]), nullptr};
    std::vector<int64_t> offsets(8);
    for (int64_t& offset : offsets) offset = random.between(100, 539);
    for (int round = 0; !offsets.empty(); ++round) {
      ASSERT_LT(round, 3000) << "offset " << offsets.front();
      if (random.chance(0.02)) rig.inject(Operation::get, "", seed % 3 ? StoreFault::error : StoreFault::flip, 1);
      for (int64_t& offset : offsets) {
        const size_t index = (offset - 100) / 200;
        const auto read =
            rig.reader().read(segments[index], offset, random.below(9000), 540, true, segments[index + 1]);
        if (!read) continue;
        const size_t position = locals[index].positions[(offset - 100) % 200 / 5];
        ASSERT_GT(read->end_offset, offset);
        ASSERT_EQ(must(read->data.load()),
                  to_bytes(BytesView(locals[index].bytes).subspan(position, read->data.length)));
        offset = read->end_offset;
      }
      std::erase(offsets, 540);
      for (uint64_t steps = random.below(20); steps > 0; --steps) rig.step();
      if (round % 10 == 9) rig.advance(100ms);
    }
  }
}

}  // namespace castellan::objects::testing::cache_test
