// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/segment.h"
#include "remote/objects/format/keys.h"
#include "remote/objects/format/manifest.h"
#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::writer_test {

using namespace std::chrono_literals;

bool has_manifest(const Rig& rig) {
  return std::ranges::any_of(rig.bucket.objects, [](const auto& one) { return one.first.ends_with(manifest_suffix); });
}

TEST(Writer, the_manifest_is_written_last_and_all_three_objects_are_confirmed) {
  Rig rig;
  const LocalSegment local = usual_segment();
  EXPECT_EQ(must(rig.upload(local)), std::nullopt);
  std::vector<std::pair<Operation, std::string>> steps;
  for (const auto& [operation, key] : rig.requests) {
    if (operation != Operation::add_part) steps.emplace_back(operation, key.substr(key.rfind('.')));
  }
  const decltype(steps) expected = {{Operation::complete, ".log"},     {Operation::put, ".indexes"},
                                    {Operation::put, ".rsm-manifest"}, {Operation::head, ".log"},
                                    {Operation::head, ".indexes"},     {Operation::head, ".rsm-manifest"}};
  EXPECT_EQ(steps, expected);
  EXPECT_EQ(rig.object(local.segment, log_suffix), local.bytes);
}

TEST(Writer, a_segment_that_fits_into_one_part_needs_no_multipart_upload) {
  Rig rig;
  rig.store.set_part_bytes(1 << 20);
  must(rig.upload(usual_segment()));
  EXPECT_EQ(rig.count(Operation::put, log_suffix), 1);
  EXPECT_EQ(rig.count(Operation::add_part, log_suffix), 0);
}

TEST(Writer, all_parts_but_the_last_have_exactly_the_part_size) {
  const LocalSegment local = usual_segment();
  for (const bool compresses : {false, true}) {
    for (const size_t part_bytes : {500, 4096, 5000}) {
      Rig rig(part_bytes);
      rig.settings.compresses = compresses;
      rig.store.set_part_bytes(part_bytes);
      rig.inject(Operation::complete, log_suffix, StoreFault::hold, 1);
      rig.writer().upload(local.shared(), rig.source_of(local), [](const auto& result) { EXPECT_TRUE(result); });
      rig.settle();
      ASSERT_EQ(rig.bucket.uploads.size(), 1U);
      const auto& parts = rig.bucket.uploads.begin()->second.parts;
      for (const auto& [number, part] : parts) {
        const size_t least = number + 1 < parts.size() ? part_bytes : 1;
        EXPECT_TRUE(part.size() >= least && part.size() <= part_bytes) << number << " has " << part.size();
      }
      rig.store.release();
      rig.settle();
      EXPECT_EQ(rig.consume(local.shared()).bytes, local.bytes);
    }
  }
}

TEST(Writer, custom_metadata_leads_to_the_objects_after_the_prefix_has_changed) {
  Rig rig;
  rig.settings.records_size = rig.settings.records_prefix = rig.settings.records_key = true;
  const LocalSegment local = usual_segment();
  const auto segment = rig.uploaded(local);
  int64_t stored_bytes = 0;
  for (const auto& [key, bytes] : rig.bucket.objects) stored_bytes += std::ssize(bytes);
  EXPECT_EQ(must(decode_custom_metadata(*segment->custom_metadata)).stored_bytes, stored_bytes);
  rig.settings.key_prefix = "other/";
  must(rig.verify(segment));
  EXPECT_EQ(rig.consume(segment).bytes, local.bytes);
  must(rig.remove(segment));
  EXPECT_TRUE(rig.bucket.objects.empty());
}

TEST(Writer, an_error_of_any_request_fails_the_upload_and_remove_leaves_nothing) {
  const std::pair<Operation, std::string_view> requests[] = {
      {Operation::add_part, log_suffix}, {Operation::complete, log_suffix}, {Operation::put, indexes_suffix},
      {Operation::put, manifest_suffix}, {Operation::head, log_suffix},     {Operation::head, manifest_suffix}};
  for (const auto& [operation, suffix] : requests) {
    for (const StoreFault fault : {StoreFault::error, StoreFault::error_after_effect}) {
      Rig rig;
      const LocalSegment local = usual_segment();
      rig.inject(operation, suffix, fault, 1);
      EXPECT_EQ(code_of(rig.upload(local)), ErrorCode::KAFKA_STORAGE_ERROR) << suffix;
      must(rig.remove(local.shared()));
      EXPECT_TRUE(rig.bucket.objects.empty() && rig.bucket.uploads.empty()) << suffix;
    }
  }
}

TEST(Writer, an_upload_that_the_store_loses_fails) {
  for (const std::string_view suffix : {log_suffix, indexes_suffix, manifest_suffix}) {
    Rig rig;
    rig.inject(suffix == log_suffix ? Operation::complete : Operation::put, suffix, StoreFault::lose);
    const auto result = rig.upload(usual_segment());
    ASSERT_EQ(code_of(result), ErrorCode::KAFKA_STORAGE_ERROR);
    EXPECT_TRUE(result.error().message.contains(suffix)) << result.error().message;
  }
}

TEST(Writer, no_flipped_byte_of_a_local_batch_reaches_a_manifest) {
  LocalSegment intact;
  intact.add_batches(3, 2, 4);
  uint32_t digest = 0;
  for (const size_t at : intact.positions)
    digest = log::extend_digest(digest, record::BatchView(BytesView(intact.bytes).subspan(at)));
  intact.source.digest = digest;
  must(Rig().upload(intact));
  for (size_t at = 0; at < intact.bytes.size(); ++at) {
    Rig rig;
    rig.settings.block_bytes = 50;
    LocalSegment local = intact;
    local.bytes[at] ^= 1 << at % 8;
    EXPECT_EQ(code_of(rig.upload(local)), ErrorCode::CORRUPT_MESSAGE) << at;
    EXPECT_FALSE(has_manifest(rig)) << at;
  }
}

TEST(Writer, a_local_segment_that_is_cut_off_is_damaged) {
  Rig rig;
  LocalSegment local = usual_segment();
  local.bytes.pop_back();
  EXPECT_EQ(code_of(rig.upload(local)), ErrorCode::CORRUPT_MESSAGE);
  --local.segment.size;
  EXPECT_EQ(code_of(rig.upload(local)), ErrorCode::CORRUPT_MESSAGE);
  EXPECT_TRUE(rig.bucket.objects.empty() && rig.bucket.uploads.empty());
}

TEST(Writer, an_error_of_the_disk_is_not_damage) {
  Rig rig;
  rig.files.fail_when([](io::MemoryFileSystem::Operation operation, const std::string&) {
    return operation == io::MemoryFileSystem::Operation::read ? std::optional(EIO) : std::nullopt;
  });
  EXPECT_EQ(code_of(rig.upload(usual_segment())), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST(Writer, indexes_that_a_reader_would_refuse_are_not_uploaded) {
  Rig rig;
  LocalSegment local = usual_segment();
  local.source.leader_epochs = {{3, 50}, {2, 60}};
  EXPECT_EQ(code_of(rig.upload(local)), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(has_manifest(rig));
}

TEST(Writer, an_upload_can_be_cancelled_or_stopped_at_any_step) {
  const LocalSegment local = usual_segment();
  for (const bool stops : {false, true}) {
    for (int steps = 0;; ++steps) {
      Rig rig(steps);
      const auto cancelled = std::make_shared<std::atomic<bool>>(false);
      SegmentSource source = rig.source_of(local);
      source.cancelled = cancelled;
      std::vector<ErrorCode> results;
      rig.writer().upload(local.shared(), source, [&](const auto& result) { results.push_back(code_of(result)); });
      for (int i = 0; i < steps; ++i) rig.step();
      if (has_manifest(rig)) break;
      if (stops) rig.writer().stop();
      else *cancelled = true;
      rig.settle();
      EXPECT_EQ(results, std::vector(stops ? 0 : 1, ErrorCode::OPERATION_NOT_ATTEMPTED)) << steps;
      EXPECT_TRUE(rig.bucket.uploads.empty()) << steps;
    }
  }
}

TEST(Writer, a_silent_store_gets_two_parts_and_no_more) {
  Rig rig;
  LocalSegment local;
  local.add_batches(200, 5, 200);
  int reads = 0;
  rig.files.fail_when([&](io::MemoryFileSystem::Operation operation, const std::string&) {
    reads += operation == io::MemoryFileSystem::Operation::read;
    return std::nullopt;
  });
  rig.inject(Operation::add_part, log_suffix, StoreFault::hold);
  ErrorCode code = ErrorCode::REQUEST_TIMED_OUT;
  rig.writer().upload(local.shared(), rig.source_of(local), [&](const auto& result) { code = code_of(result); });
  rig.settle();
  EXPECT_EQ(rig.count(Operation::add_part, log_suffix), 2);
  EXPECT_EQ(reads, 5);
  rig.heal();
  rig.store.release();
  rig.settle();
  EXPECT_EQ(code, ErrorCode::NONE);
  EXPECT_EQ(rig.object(local.segment, log_suffix), local.bytes);
}

TEST(Writer, all_uploads_share_the_rate_limit) {
  Rig rig;
  const LocalSegment first = usual_segment(100);
  const LocalSegment second = usual_segment(300);
  rig.settings.upload_bytes_per_second = first.bytes.size() / 5;
  int finished = 0;
  for (const LocalSegment* local : {&first, &second})
    rig.writer().upload(local->shared(), rig.source_of(*local), [&](const auto& ok) { finished += ok.has_value(); });
  rig.advance(8s);
  EXPECT_EQ(finished, 0);
  rig.advance(3s);
  EXPECT_EQ(finished, 2);
}

TEST(Writer, verify_knows_a_bad_copy) {
  for (const std::string_view suffix : {log_suffix, indexes_suffix, manifest_suffix}) {
    Rig rig;
    const auto segment = rig.uploaded(usual_segment());
    must(rig.verify(segment));
    rig.object(*segment, suffix).pop_back();
    EXPECT_EQ(code_of(rig.verify(segment)), ErrorCode::CORRUPT_MESSAGE) << suffix;
    rig.object(*segment, suffix).clear();
    EXPECT_EQ(code_of(rig.verify(segment)), ErrorCode::CORRUPT_MESSAGE) << suffix;
    std::erase_if(rig.bucket.objects, [&](const auto& one) { return one.first.ends_with(suffix); });
    EXPECT_EQ(code_of(rig.verify(segment)), ErrorCode::RESOURCE_NOT_FOUND) << suffix;
  }
}

TEST(Writer, verify_refuses_the_manifest_of_another_segment) {
  Rig rig;
  LocalSegment local = usual_segment();
  const auto first = rig.uploaded(local);
  local.segment.id = Uuid{5, 5};
  const auto second = rig.uploaded(local);
  rig.object(*second, manifest_suffix) = rig.object(*first, manifest_suffix);
  EXPECT_EQ(code_of(rig.verify(second)), ErrorCode::CORRUPT_MESSAGE);
}

TEST(Writer, verify_does_not_blame_a_copy_for_an_outage_a_bad_download_or_a_missing_key) {
  Rig rig;
  add_key_pair(rig.settings, "first", 1);
  const auto segment = rig.uploaded(usual_segment());
  for (const Operation operation : {Operation::get, Operation::head}) {
    rig.inject(operation, "", StoreFault::error);
    EXPECT_EQ(code_of(rig.verify(segment)), ErrorCode::KAFKA_STORAGE_ERROR);
  }
  rig.inject(Operation::get, manifest_suffix, StoreFault::flip, 1);
  must(rig.verify(segment));
  add_key_pair(rig.settings, "first", 2);
  EXPECT_EQ(code_of(rig.verify(segment)), ErrorCode::KAFKA_STORAGE_ERROR);
  rig.settings.key_pairs.clear();
  const auto result = rig.verify(segment);
  ASSERT_EQ(code_of(result), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_TRUE(result.error().message.contains("needs the key pair first")) << result.error().message;
}

TEST(Writer, a_removal_that_fails_leaves_no_manifest_without_its_segment) {
  Rig rig;
  const auto segment = rig.uploaded(usual_segment());
  rig.bucket.uploads[99].key = key_stem(*segment, "tiered/") + ".log";
  rig.inject(Operation::remove, indexes_suffix, StoreFault::error, 1);
  EXPECT_EQ(code_of(rig.remove(segment)), ErrorCode::KAFKA_STORAGE_ERROR);
  EXPECT_FALSE(has_manifest(rig));
  must(rig.remove(segment));
  EXPECT_TRUE(rig.bucket.objects.empty() && rig.bucket.uploads.empty());
}

}  // namespace castellan::objects::testing::writer_test
