// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the reader does with outages, missing objects and damage.

#include "remote/objects/format/keys.h"
#include "remote/objects/format/manifest.h"
#include "remote/objects/test_rig.h"
#include "system/io/open_file_cache.h"

namespace castellan::objects::testing::reader_faults_test {

using namespace std::chrono_literals;

// The plug-in writes no checksums.
void remove_checksums(Rig& rig, const catalog::RemoteSegment& segment) {
  Manifest manifest = must(decode_manifest(rig.object(segment, manifest_suffix)));
  manifest.checksums.reset();
  rig.object(segment, manifest_suffix) = encode_manifest(manifest);
}

bool begins_with(const Bytes& whole, const Bytes& front) { return as_text(whole).starts_with(as_text(front)); }

TEST(ReaderFaults, an_outage_is_reported_without_a_flood_of_requests_and_then_reads_go_on) {
  for (const std::string_view suffix : {manifest_suffix, indexes_suffix, log_suffix}) {
    Rig rig;
    const auto segment = rig.uploaded(usual_segment());
    rig.inject(Operation::get, suffix, StoreFault::error);
    for (int i = 0; i < 100; ++i) EXPECT_EQ(code_of(rig.read(segment, 200)), ErrorCode::KAFKA_STORAGE_ERROR) << suffix;
    rig.advance(10s);
    EXPECT_EQ(rig.count(Operation::get, suffix), 1);
    rig.heal();
    EXPECT_EQ(must(rig.read(segment, 200)).data.first_offset, 200);
  }
}

TEST(ReaderFaults, a_download_outlives_the_lookup_that_began_it) {
  Rig rig;
  const auto segment = rig.uploaded(usual_segment());
  rig.inject(Operation::get, log_suffix, StoreFault::hold, 1);
  EXPECT_EQ(code_of(rig.read(segment, 100)), ErrorCode::OPERATION_NOT_ATTEMPTED);
  rig.advance(60s);
  rig.store.release();
  rig.settle();
  EXPECT_EQ(must(rig.reader().read(segment, 100, 1, 300, true, nullptr)).end_offset, 105);
}

TEST(ReaderFaults, a_missing_object_is_named) {
  for (const std::string_view suffix : {manifest_suffix, log_suffix}) {
    Rig rig;
    const auto segment = rig.uploaded(usual_segment());
    std::erase_if(rig.bucket.objects, [&](const auto& one) { return one.first.ends_with(suffix); });
    const auto read = rig.read(segment, 100);
    ASSERT_EQ(code_of(read), ErrorCode::RESOURCE_NOT_FOUND);
    EXPECT_TRUE(read.error().message.contains(suffix));
  }
}

TEST(ReaderFaults, batches_are_served_without_their_indexes_but_transactions_are_not_guessed) {
  for (const bool is_missing : {true, false}) {
    Rig rig;
    const auto segment = rig.uploaded(usual_segment());
    for (uint8_t& byte : rig.object(*segment, indexes_suffix)) byte ^= 1;
    if (is_missing) rig.bucket.objects.erase(key_stem(*segment, "tiered/") + ".indexes");
    EXPECT_EQ(must(rig.read(segment, 252)).data.first_offset, 250);
    EXPECT_EQ(code_of(rig.wait_for([&] { return rig.reader().indexes(segment); })),
              is_missing ? ErrorCode::RESOURCE_NOT_FOUND : ErrorCode::CORRUPT_MESSAGE);
  }
}

TEST(ReaderFaults, a_wrong_offset_index_without_a_checksum_skips_no_batch) {
  const LocalSegment local = usual_segment();
  for (size_t bit = 0; bit < 8 * 8 * 3; ++bit) {
    Rig rig(bit);
    const auto segment = rig.uploaded(local);
    remove_checksums(rig, *segment);
    rig.object(*segment, indexes_suffix)[bit / 8] ^= 1 << bit % 8;
    for (const int64_t offset : {137, 126, 115, 107}) {
      rig.restart_reader();
      EXPECT_EQ(must(rig.read(segment, offset)).data.first_offset, offset / 5 * 5) << bit;
    }
  }
}

TEST(ReaderFaults, one_damaged_download_is_repeated) {
  const LocalSegment local = usual_segment();
  for (const std::string_view suffix : {manifest_suffix, indexes_suffix, log_suffix}) {
    Rig rig;
    const auto segment = rig.uploaded(local);
    rig.inject(Operation::get, suffix, StoreFault::flip, 1);
    EXPECT_EQ(must(rig.wait_for([&] { return rig.reader().indexes(segment); }))->leader_epochs,
              local.source.leader_epochs);
    EXPECT_EQ(rig.consume(segment).bytes, local.bytes) << suffix;
  }
}

TEST(ReaderFaults, the_batches_before_damage_are_served_and_those_behind_it_can_be_reached) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  rig.object(*segment, log_suffix)[local.positions[20] + 100] ^= 1;
  const auto consumed = rig.consume(segment);
  EXPECT_EQ(consumed.end_offset, 200);
  ASSERT_EQ(code_of(consumed.outcome), ErrorCode::CORRUPT_MESSAGE);
  EXPECT_TRUE(
      consumed.outcome.error().message.contains(fmt::format(".log: the batch at byte {}", local.positions[20])));
  EXPECT_EQ(rig.consume(segment, 220).end_offset, 300);
  EXPECT_EQ(code_of(rig.wait_for([&] { return rig.reader().find_time(segment, 2010, 0, 300); })),
            ErrorCode::CORRUPT_MESSAGE);
}

TEST(ReaderFaults, no_flipped_byte_of_an_object_is_served) {
  LocalSegment local;
  local.add_batches(3, 2, 4);
  for (int form = 0; form < 3; ++form) {
    Rig rig;
    rig.settings.chunk_size = rig.settings.block_bytes = 100;
    rig.settings.compresses = form == 1;
    if (form == 2) add_key_pair(rig.settings, "first", 1);
    const auto segment = rig.uploaded(local);
    Bytes& object = rig.object(*segment, log_suffix);
    for (size_t at = 0; at < object.size(); at += form == 2 ? 5 : 1) {
      object[at] ^= 1 << at % 8;
      rig.restart_reader();
      const auto consumed = rig.consume(segment);
      EXPECT_TRUE(begins_with(local.bytes, consumed.bytes)) << form << " " << at;
      // A zstd frame has bits without meaning.
      EXPECT_EQ(code_of(consumed.outcome),
                consumed.bytes == local.bytes ? ErrorCode::NONE : ErrorCode::CORRUPT_MESSAGE);
      object[at] ^= 1 << at % 8;
    }
  }
}

TEST(ReaderFaults, without_checksums_only_a_wrong_leader_epoch_goes_unnoticed) {
  LocalSegment local;
  local.add_batches(3, 2, 4);
  Rig rig;
  const auto segment = rig.uploaded(local);
  remove_checksums(rig, *segment);
  Bytes& object = rig.object(*segment, log_suffix);
  for (size_t at = 0; at < object.size(); ++at) {
    const size_t field = at % local.positions[1];
    if (field >= record::header::leader_epoch && field < record::header::magic) continue;
    object[at] ^= 1 << at % 8;
    rig.restart_reader();
    const auto consumed = rig.consume(segment);
    EXPECT_TRUE(begins_with(local.bytes, consumed.bytes)) << at;
    EXPECT_EQ(code_of(consumed.outcome), ErrorCode::CORRUPT_MESSAGE) << at;
    object[at] ^= 1 << at % 8;
  }
}

TEST(ReaderFaults, without_checksums_a_wrong_length_does_not_load_the_segment_but_a_large_batch_is_served) {
  LocalSegment local;
  local.add_batches(1, 1, 100);
  record::BatchBuilder large({.base_offset = 101, .leader_epoch = 3});
  const Bytes value(17 << 20);
  large.append(1010, std::nullopt, BytesView(value));
  local.add(large.finish(), 102);
  Rig rig;
  rig.settings.chunk_size = rig.settings.block_bytes = 1 << 20;
  rig.store.set_part_bytes(32 << 20);
  const auto segment = rig.uploaded(local);
  remove_checksums(rig, *segment);
  rig.object(*segment, log_suffix)[sizeof(int64_t)] ^= 1;  // This adds 16 MiB.
  EXPECT_EQ(code_of(rig.read(segment, 100)), ErrorCode::CORRUPT_MESSAGE);
  EXPECT_EQ(rig.count(Operation::get, log_suffix), 2);
  rig.object(*segment, log_suffix)[sizeof(int64_t)] ^= 1;
  rig.restart_reader();
  EXPECT_EQ(must(rig.read(segment, 101)).end_offset, 102);
}

TEST(ReaderFaults, an_object_that_is_cut_off_does_not_look_like_the_end_of_the_segment) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  rig.object(*segment, log_suffix).resize(local.positions[20]);
  const auto consumed = rig.consume(segment);
  EXPECT_EQ(consumed.end_offset, 200);
  EXPECT_EQ(code_of(consumed.outcome), ErrorCode::CORRUPT_MESSAGE);
}

TEST(ReaderFaults, an_empty_object_is_damage_and_not_an_outage) {
  for (const std::string_view suffix : {manifest_suffix, indexes_suffix, log_suffix}) {
    Rig rig;
    const auto segment = rig.uploaded(usual_segment());
    rig.object(*segment, suffix).clear();
    EXPECT_EQ(code_of(rig.read(segment, 252)), suffix == indexes_suffix ? ErrorCode::NONE : ErrorCode::CORRUPT_MESSAGE)
        << suffix;
  }
}

TEST(ReaderFaults, a_segment_that_is_forgotten_wakes_its_waiting_lookups) {
  Rig rig;
  const auto segment = rig.uploaded(usual_segment());
  rig.inject(Operation::get, log_suffix, StoreFault::hold);
  ASSERT_EQ(code_of(rig.read(segment, 100)), ErrorCode::OPERATION_NOT_ATTEMPTED);
  std::vector<TopicIdPartition> woken;
  rig.reader().on_progress = [&](const TopicIdPartition& partition) { woken.push_back(partition); };
  rig.reader().forget(segment->id);
  rig.heal();
  rig.store.release();
  rig.settle();
  EXPECT_EQ(woken, std::vector{segment->partition});
}

TEST(ReaderFaults, batches_whose_cache_file_was_closed_are_downloaded_again) {
  Rig rig;
  auto open_files = std::make_unique<io::OpenFileCache>(rig.files, io::OpenFileCache::Options{.capacity = 2});
  io::OpenFileCache& cache = *open_files;
  rig.reader_files = std::move(open_files);
  // Only half of the capacity is kept for removed files, and this one takes it.
  const auto removed = must(cache.open("/removed", io::OpenMode::create));
  must(cache.remove("/removed"));
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
  ASSERT_TRUE(cache.close_one());
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

TEST(ReaderFaults, batches_that_become_corrupt_in_the_cache_are_downloaded_again) {
  Rig rig;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  ASSERT_EQ(rig.consume(segment).bytes, local.bytes);
  const log::FetchData cached = must(rig.read(segment, 100)).data;
  must(std::const_pointer_cast<io::File>(cached.file)->write_at(cached.position + 100, as_bytes("damage")));
  rig.advance(std::chrono::seconds(2));
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
}

}  // namespace castellan::objects::testing::reader_faults_test
