// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/survey/bucket_survey.h"

#include <latch>

#include "remote/objects/format/keys.h"
#include "remote/objects/survey/take_over.h"
#include "remote/objects/test_rig.h"
#include "system/io/thread_pool.h"

namespace castellan::objects::testing::bucket_survey_test {

using Ranges = std::vector<std::pair<int64_t, int64_t>>;

struct Surveys : ::testing::Test {
  // `history` has the leader epochs of the log that uploads the segment.
  catalog::SegmentPtr upload(int64_t start, int64_t end, const std::vector<log::EpochEntry>& history = {{0, 0}}) {
    LocalSegment local(start);
    for (int64_t offset = start; offset < end; ++offset) {
      record::BatchBuilder builder({.base_offset = offset});
      builder.append(offset, std::nullopt, as_bytes(value));
      local.add(builder.finish(), offset + 1);
    }
    local.segment.event_timestamp = ++uploads;
    local.source.lineage = lineage;
    local.segment.id = ids.uuid();
    local.segment.partition = partition;
    local.source.leader_epochs = history;
    local.source.producer_snapshot = snapshot;
    log::LeaderEpochCache epochs;
    for (const log::EpochEntry& entry : history) epochs.assign(entry.epoch, entry.start_offset);
    epochs.truncate_from_start(start);
    local.segment.epochs = epochs.entries();
    return rig.uploaded(local);
  }
  void erase(const catalog::SegmentPtr& segment, std::string_view suffix) {
    rig.bucket.objects.erase(key_stem(*segment, "tiered/") + std::string(suffix));
  }
  Result<BucketSurvey> survey(const PartitionFilter& is_wanted = [](const auto&, const auto&) { return true; }) {
    TRY(const BucketIndex index, index_bucket(bucket()));
    return survey_bucket(bucket(), index, is_wanted, [this](size_t done, size_t /*total*/) { progress = done; });
  }
  Bucket bucket() {
    store.fault_when(hook);
    return {store, rig.settings};
  }
  std::string missed(const std::vector<catalog::SegmentPtr>& known) {
    const auto all = [](const auto&, const auto&) { return true; };
    std::string text;
    for (const MissedUploads& one : must(find_missed_uploads(bucket(), must(index_bucket(bucket())), known, all)))
      text += fmt::format("{} {} {}", one.partition.text(), one.start_offset, one.end_offset);
    return text;
  }
  // The owner's first lineage has a topic with the same id.
  TopicId add_owner() {
    const TopicId id(ids.uuid());
    rig.bucket.objects[owner_key("tiered/", id)] = encode_owner({.lineage = id.value});
    rig.bucket.objects[description_key("tiered/", id)] = encode_description({"t", id, id, 1});
    return id;
  }
  Result<void> take_over(const std::set<TopicId>& topics, TopicId own) {
    TRY(const BucketIndex index, index_bucket(bucket()));
    TRY(const auto former, find_former_owners(index, topics, own));
    TRY_VOID(end_former_owners(bucket(), index, former, own));
    return begin_owner(bucket(), own, {.lineage = ids.uuid()});
  }
  bool is_owner(TopicId id) {
    const BucketIndex index = must(index_bucket(bucket()));
    return index.owners.at(id).successor == TopicId() && !index.take_overs.contains(index.owners.at(id).lineage);
  }
  FoundPartition only_partition() {
    found = must(survey());
    EXPECT_EQ(found.topics.size(), 1u);
    const auto& histories = found.topics.at(0).partitions.at(partition.index);
    EXPECT_EQ(histories.size(), 1u);
    std::ranges::copy(histories.at(0).left_out, std::back_inserter(found.left_out));
    return histories.at(0);
  }

  std::vector<Ranges> histories() {
    found = must(survey());
    std::vector<Ranges> all;
    for (const auto& history : found.topics.at(0).partitions.at(partition.index)) all.push_back(ranges_of(history));
    return all;
  }
  static Ranges ranges_of(const FoundPartition& one) {
    Ranges ranges;
    for (const auto& segment : one.segments) ranges.emplace_back(segment.start_offset, segment.end_offset);
    return ranges;
  }

  Rig rig;
  Prng ids{1};
  TopicIdPartition partition{TopicId(ids.uuid()), 2};
  Bytes snapshot;
  std::string value = std::string(600, 'a');
  Uuid lineage;
  int64_t uploads = 0;
  io::MemoryObjectStore::Hook hook;
  BucketSurvey found;
  size_t progress = 0;
  io::ThreadPool threads{2, [](size_t /*number*/, std::function<void()> work) { return std::thread(std::move(work)); }};
  io::MemoryObjectStore store{rig.bucket, [this](std::function<void()> task) { threads.run(std::move(task)); }};
};

TEST_F(Surveys, the_last_segment_gives_the_end_and_all_epochs) {
  for (int64_t start = 10; start < 400; start += 10) upload(start, start + 10);
  upload(395, 410, {{0, 0}, {4, 400}});
  const FoundPartition one = only_partition();
  EXPECT_EQ(one.segments.size(), 40u);
  EXPECT_EQ(one.prefix.log_start, 10);
  EXPECT_EQ(one.prefix.end_offset, 410);
  EXPECT_EQ(one.prefix.epochs, (std::vector<log::EpochEntry>{{0, 0}, {4, 400}}));
  EXPECT_EQ(found.topics[0].name, "orders");
  EXPECT_EQ(found.topics[0].highest_epoch, 4);
  EXPECT_TRUE(one.gaps.empty() && found.left_out.empty());
}

TEST_F(Surveys, the_history_with_the_highest_epoch_comes_before_those_that_elections_have_abandoned) {
  for (const int64_t start : {0, 10, 20, 30}) upload(start, start + 10);
  upload(15, 25, {{0, 0}, {2, 15}});
  upload(20, 22, {{0, 0}, {2, 15}, {3, 20}});
  EXPECT_EQ(histories(), (std::vector<Ranges>{{{0, 10}, {10, 20}, {15, 25}, {20, 22}},
                                              {{0, 10}, {10, 20}, {15, 25}},
                                              {{0, 10}, {10, 20}, {20, 30}, {30, 40}}}));
  const auto& all = found.topics[0].partitions[partition.index];
  EXPECT_TRUE(!all.at(0).is_abandoned && all.at(1).is_abandoned && all.at(2).is_abandoned);
  EXPECT_EQ(all[0].prefix.end_offset, 22);
  EXPECT_TRUE(all[0].gaps.empty());
  ASSERT_EQ(all[0].left_out.size(), 2u);
  EXPECT_TRUE(all[0].left_out[0].ends_with("a later leader has replaced its records"));
}

TEST_F(Surveys, other_records_in_the_same_epoch_are_another_history) {
  rig.settings.compresses = true;
  for (const int64_t start : {0, 10, 20, 30}) upload(start, start + 10);
  value = "after the return to a backup";
  upload(10, 25);
  upload(25, 50);
  upload(50, 60);
  EXPECT_EQ(histories(),
            (std::vector<Ranges>{{{0, 10}, {10, 20}, {20, 30}, {30, 40}}, {{0, 10}, {10, 25}, {25, 50}, {50, 60}}}));
}

TEST_F(Surveys, equal_records_are_one_history_wherever_the_blocks_end) {
  upload(0, 60);
  for (int64_t start = 1; start < 60; ++start) upload(start, start + 1);
  EXPECT_EQ(only_partition().segments.size(), 60u);
}

TEST_F(Surveys, records_that_cannot_be_compared_do_not_count_as_equal) {
  rig.object(*upload(0, 10), log_suffix).back() ^= 1;
  upload(5, 20);
  EXPECT_EQ(histories().size(), 2u);
}

TEST_F(Surveys, a_later_upload_whose_epoch_is_not_the_highest_is_another_history) {
  upload(0, 10);
  upload(10, 20, {{0, 0}, {1, 10}});
  upload(20, 30, {{0, 0}, {1, 10}, {5, 20}});
  upload(10, 15, {{0, 0}, {2, 10}});
  EXPECT_EQ(histories(), (std::vector<Ranges>{{{0, 10}, {10, 20}, {20, 30}}, {{0, 10}, {10, 15}}}));
}

TEST_F(Surveys, two_clusters_that_upload_in_turn_are_kept_apart) {
  upload(0, 10);
  for (const int64_t start : {10, 20, 30}) {
    for (const uint64_t cluster : {1, 2}) {
      lineage = {cluster, cluster};
      value = std::to_string(cluster);
      upload(start, start + 10);
    }
  }
  EXPECT_EQ(histories(), std::vector<Ranges>(2, {{0, 10}, {10, 20}, {20, 30}, {30, 40}}));
  for (const auto& history : found.topics[0].partitions[partition.index])
    EXPECT_EQ(history.segments.at(3).event_timestamp, history.segments.at(1).event_timestamp + 4);
}

TEST_F(Surveys, a_new_lineage_is_another_history_only_if_it_goes_back) {
  for (const int64_t start : {50, 60}) {
    lineage = ids.uuid();
    upload(start, start + 10);
  }
  EXPECT_EQ(histories().size(), 1u);
  lineage = ids.uuid();
  upload(10, 20);
  EXPECT_EQ(histories(), (std::vector<Ranges>{{{50, 60}, {60, 70}}, {{10, 20}}}));
}

TEST_F(Surveys, a_description_is_a_topic_unless_it_is_damaged) {
  const TopicDescription topic{"orders", partition.topic, restored_owner_id(ids.uuid()), 6, {{"retention.ms", "7"}}};
  EXPECT_TRUE(topic.owner.value.text().starts_with("restored") && is_restored_owner_id(topic.owner));
  Bytes& object = rig.bucket.objects[description_key("tiered/", topic.id)] = encode_description(topic);
  EXPECT_EQ(must(survey()).topics.at(0).description, topic);
  for (const Bytes& damaged : {Bytes(object.begin() + 1, object.end()), encode_owner({}), encode_description({})}) {
    object = damaged;
    found = must(survey());
    EXPECT_TRUE(found.topics.empty() && found.left_out.size() == 1);
  }
}

TEST_F(Surveys, records_below_the_last_known_log_start_stay_deleted) {
  upload(0, 10);
  upload(10, 20);
  upload(20, 30, {{0, 13}});
  const FoundPartition one = only_partition();
  EXPECT_EQ(one.prefix.log_start, 13);
  EXPECT_EQ(ranges_of(one), (Ranges{{10, 20}, {20, 30}}));
}

TEST_F(Surveys, an_incomplete_segment_leaves_a_gap) {
  upload(0, 10);
  upload(20, 30);
  for (const std::string_view suffix : {log_suffix, indexes_suffix, manifest_suffix}) erase(upload(10, 20), suffix);
  rig.object(*upload(10, 20), log_suffix).pop_back();
  rig.object(*upload(10, 20), manifest_suffix).pop_back();
  rig.object(*upload(10, 20), manifest_suffix).clear();
  EXPECT_EQ(only_partition().gaps, (std::vector<FoundPartition::Gap>{{10, 20}}));
  EXPECT_EQ(found.left_out.size(), 6u);
}

TEST_F(Surveys, the_log_ends_before_last_segments_whose_state_is_damaged) {
  upload(0, 10);
  rig.object(*upload(10, 20), indexes_suffix).back() ^= 1;
  snapshot = {1, 2, 3};
  upload(20, 30, {{0, 0}, {7, 25}});
  EXPECT_EQ(only_partition().prefix.end_offset, 10);
  EXPECT_EQ(found.topics[0].highest_epoch, 7);
  EXPECT_EQ(found.left_out.size(), 2u);
}

TEST_F(Surveys, a_failed_or_damaged_download_leaves_nothing_out) {
  upload(0, 10);
  upload(10, 20);
  for (int failing = 0; failing < 4; ++failing) {
    hook = [failing, gets = std::make_shared<std::atomic<int>>()](Operation operation, const std::string&) {
      return operation == Operation::get && (*gets)++ == failing ? StoreFault::flip : StoreFault::none;
    };
    EXPECT_EQ(ranges_of(only_partition()), (Ranges{{0, 10}, {10, 20}})) << failing;
  }
  for (const std::string_view suffix : {std::string_view("tiered/"), manifest_suffix, indexes_suffix}) {
    hook = [=](Operation, const std::string& key) {
      return key.ends_with(suffix) ? StoreFault::error : StoreFault::none;
    };
    EXPECT_EQ(code_of(survey()), ErrorCode::KAFKA_STORAGE_ERROR) << suffix;
  }
}

TEST_F(Surveys, a_missing_key_pair_of_any_segment_is_an_error) {
  add_key_pair(rig.settings, "first", 1);
  upload(0, 10);
  add_key_pair(rig.settings, "second", 2);
  upload(10, 20);
  EXPECT_EQ(only_partition().segments.size(), 2u);
  rig.settings.key_pairs.erase("first");
  EXPECT_EQ(code_of(survey()), ErrorCode::KAFKA_STORAGE_ERROR);
}

TEST_F(Surveys, other_prefixes_other_objects_and_remains_of_deleted_topics_are_no_topics) {
  upload(0, 10);
  const TopicIdPartition kept = partition;
  partition.topic = TopicId(ids.uuid());
  erase(upload(0, 10), manifest_suffix);
  for (const char* prefix : {"tiered/other/", "tiered/other-"}) {
    rig.settings.key_prefix = prefix;
    upload(10, 20);
  }
  rig.settings.key_prefix = "tiered/";
  rig.bucket.objects["tiered/castellan/probe"] = {1};
  partition = kept;
  EXPECT_EQ(ranges_of(only_partition()), (Ranges{{0, 10}}));
  EXPECT_TRUE(must(survey([](const auto&, const TopicIdPartition& id) { return id.index != 2; })).topics.empty());
}

TEST_F(Surveys, partitions_are_read_at_the_same_time_and_counted) {
  for (partition.index = 0; partition.index < 40; ++partition.index) upload(0, 1 + partition.index);
  found = must(survey());
  EXPECT_EQ(progress, 40u);
  for (const auto& [index, all] : found.topics.at(0).partitions) EXPECT_EQ(all.at(0).prefix.end_offset, 1 + index);
  std::latch both(2);
  EXPECT_TRUE(
      run_in_parallel(bucket(), 2, [&](ToolClient&, size_t) { return both.arrive_and_wait(), Result<void>(); }));
}

TEST_F(Surveys, a_take_over_finds_the_uploads_that_continue_its_catalog) {
  upload(0, 50);  // An unclean election has abandoned it.
  auto last = std::make_shared<catalog::RemoteSegment>(*upload(0, 10, {{1, 0}}));
  last->state = catalog::SegmentState::copy_finished;
  EXPECT_EQ(missed({last}), "");
  erase(upload(10, 15, {{1, 0}}), manifest_suffix);
  EXPECT_EQ(missed({last}), "");
  uploads = -9;  // by a leader whose clock is behind
  upload(10, 20, {{1, 0}});
  EXPECT_EQ(missed({last}), "orders-2 10 20");
  uploads = 9;
  upload(5, 8);
  EXPECT_EQ(missed({last}), "orders-2 5 20");
}

TEST_F(Surveys, a_take_over_replaces_only_related_owners_and_can_be_reversed) {
  const TopicId first = add_owner(), unrelated = add_owner(), second(ids.uuid()), third(ids.uuid());
  const auto before = rig.bucket.objects;
  EXPECT_EQ(code_of(take_over({first, unrelated}, second)), ErrorCode::INVALID_REQUEST);
  EXPECT_TRUE(rig.bucket.objects == before);
  ASSERT_TRUE(take_over({first}, second));
  rig.bucket.objects[owner_key("tiered/", first)] = before.at(owner_key("tiered/", first));  // as by a running owner
  EXPECT_TRUE(!is_owner(first) && is_owner(second));
  ASSERT_TRUE(take_over({first}, third));
  EXPECT_TRUE(!is_owner(second) && is_owner(third));
  ASSERT_TRUE(take_over({first}, first));
  EXPECT_TRUE(is_owner(first) && !is_owner(third) && is_owner(unrelated));
}

TEST_F(Surveys, a_take_over_changes_only_the_object_of_an_owner_that_cannot_see_it_otherwise) {
  for (const bool checks_take_over : {false, true}) {
    const TopicId first = add_owner(), second(ids.uuid());
    rig.bucket.objects[owner_key("tiered/", first)] =
        encode_owner({.lineage = first.value, .checks_take_over = checks_take_over});
    ASSERT_TRUE(take_over({first}, second));
    EXPECT_FALSE(is_owner(first));
    EXPECT_EQ(must(index_bucket(bucket())).owners.at(first).successor, checks_take_over ? TopicId() : second);
  }
}

TEST_F(Surveys, a_take_over_that_follows_a_refused_one_is_found_by_the_next) {
  const TopicId first = add_owner(), refused(ids.uuid()), second(ids.uuid());
  ASSERT_TRUE(end_former_owners(bucket(), must(index_bucket(bucket())), {first}, refused));
  ASSERT_TRUE(take_over({first}, second));
  ASSERT_TRUE(take_over({first}, first));
  EXPECT_TRUE(is_owner(first) && !is_owner(second));
}

TEST_F(Surveys, a_take_over_fails_if_an_owner_object_is_denied_or_not_written) {
  const TopicId first = add_owner();
  for (const auto& [failing, fault] :
       {std::pair(Operation::get, StoreFault::deny), {Operation::put, StoreFault::lose}}) {
    hook = [=](Operation operation, const std::string& key) {
      return operation == failing && key == owner_key("tiered/", first) ? fault : StoreFault::none;
    };
    EXPECT_FALSE(take_over({first}, TopicId(ids.uuid())));
    EXPECT_FALSE(take_over({first}, first));
  }
}

}  // namespace castellan::objects::testing::bucket_survey_test
