// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Which cluster may change the bucket, and the descriptions of its topics.

#include "broker/testing/test_tiered_cluster.h"
#include "remote/objects/format/cluster_objects.h"
#include "remote/objects/format/manifest.h"

namespace castellan::broker::tiered_ownership_test {

using namespace std::chrono_literals;

const std::string metadata_folder = "/data/__cluster_metadata-0";

class TieredOwnership : public TieredTest {
 protected:
  // The tests change what broker 1 sees. The others renew the object only once it is 30 s old.
  void begin_with_segments(const std::string& interval_ms = "1000") {
    begin({1}, {},
          {{"broker-1.remote.log.manager.task.interval.ms", interval_ms},
           {"broker-2.remote.log.manager.task.interval.ms", "30000"},
           {"broker-3.remote.log.manager.task.interval.ms", "30000"}});
    write_segments({"a", "b"});
    ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  }

  auto& contents() { return cluster_->bucket.objects; }
  TopicId id_of(const std::string& topic) { return cluster_->image.topics.by_name(topic)->id; }
  std::string owner_key() { return objects::owner_key("", id_of("__remote_log_metadata")); }
  objects::Owner owner() { return objects::decode_owner(contents().at(owner_key())).value(); }

  void edit_owner(const std::function<void(objects::Owner&)>& edit) {
    objects::Owner changed = owner();
    edit(changed);
    contents()[owner_key()] = objects::encode_owner(changed);
  }

  void restart(const std::function<void()>& while_down = [] {}) {
    cluster_->restart(1, while_down);
    cluster_->run_for(3s);  // After a crash, it leaves the object alone for two periods.
  }

  void expect_only_reads() {
    const auto before = contents();
    write_segments({"unsent"});
    cluster_->run_for(10s);
    EXPECT_FALSE(is_offloaded(1));
    EXPECT_TRUE(contents() == before);
  }

  void expect_offloading() {
    write_segments({"sent"});
    EXPECT_TRUE(eventually([&] { return is_offloaded(1); }));
    EXPECT_EQ(std::ssize(consume(1)), log(1).log_end_offset());
  }

  // The metadata log of broker 1 has one batch, at the owner's offset.
  void store_metadata_batch(int64_t timestamp) {
    const int64_t offset = owner().position.offset;
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = 1});
    builder.append(timestamp, std::nullopt, as_bytes("record"));
    ASSERT_TRUE(cluster_->disk(1).make_directories(metadata_folder));
    ASSERT_TRUE(
        cluster_->disk(1).replace_file(fmt::format("{}/{:020}.log", metadata_folder, offset), builder.finish()));
  }

  void delete_metadata_log() { ASSERT_TRUE(cluster_->disk(1).remove_all(metadata_folder)); }

  void start_from_backup() {
    restart([&] {
      edit_owner([](auto& owner) { owner.position.timestamp = 1; });
      store_metadata_batch(2);
    });
  }

  void take_over() {
    edit_owner([](auto& owner) {
      owner.lineage = {7, 7};
      owner.owned_offset = -1;
    });
  }

  void end_lineage() {
    contents()[objects::take_over_key("", owner().lineage)] = objects::encode_take_over({TopicId(Uuid{7, 7})});
  }

  // As Amazon S3 does without s3:ListBucket.
  void deny_listings_and_absent_objects() {
    cluster_->store_faults = [this](StoreOperation operation, const std::string& key) {
      const bool reads = operation == StoreOperation::get || operation == StoreOperation::head;
      const bool is_denied = operation == StoreOperation::list || (reads && !contents().contains(key));
      return is_denied ? StoreFault::deny : StoreFault::none;
    };
  }

  void replace_catalog() {
    cluster_->delete_topic("__remote_log_metadata");
    cluster_->create_topic("__remote_log_metadata", {3}, {{"retention.ms", "-1"}});
  }
};

TEST_F(TieredOwnership, manifests_have_the_lineage_and_an_idle_owner_only_renews_its_object) {
  begin_with_segments();
  EXPECT_EQ(owner().cluster_id, "cluster");
  EXPECT_FALSE(owner().lineage.is_zero());
  EXPECT_EQ(objects::decode_manifest(contents().at(keys(".rsm-manifest").at(0)))->lineage, owner().lineage);
  const auto requests = std::make_shared<int>();
  cluster_->store_faults = [requests](auto, const std::string& key) {
    if (!key.starts_with("castellan/")) ++*requests;
    return StoreFault::none;
  };
  cluster_->run_for(60s);
  EXPECT_EQ(*requests, 0);
}

TEST_F(TieredOwnership, each_start_advances_the_position) {
  begin_with_segments();
  cluster_->set_config("t", "max.message.bytes", "5000");
  ASSERT_LT(owner().position.offset, cluster_->image.last_offset.value);
  restart();
  EXPECT_EQ(owner().position.offset, cluster_->image.last_offset.value);
}

TEST_F(TieredOwnership, a_running_cluster_removes_nothing_after_a_take_over) {
  begin_with_segments();
  edit_owner([](auto& owner) { owner.successor = TopicId(Uuid{7, 7}); });
  cluster_->run_for(1s);
  const auto before = contents();
  cluster_->delete_topic("t");
  cluster_->run_for(20s);
  EXPECT_TRUE(contents() == before);
}

TEST_F(TieredOwnership, an_owner_that_overwrites_its_object_does_not_undo_a_take_over) {
  for (const bool is_denied : {false, true}) {
    begin_with_segments();
    end_lineage();
    if (is_denied) fail_store(StoreFault::deny, StoreOperation::get, objects::take_over_key("", owner().lineage));
    cluster_->run_for(1s);
    const auto before = contents();
    cluster_->delete_topic("t");
    cluster_->run_for(10s);
    restart();
    cluster_->run_for(10s);
    EXPECT_TRUE(contents() == before);
  }
}

TEST_F(TieredOwnership, a_denied_read_does_not_erase_a_take_over) {
  begin_with_segments();
  edit_owner([](auto& owner) { owner.successor = TopicId(Uuid{7, 7}); });
  fail_store(StoreFault::deny, StoreOperation::get, owner_key());
  restart();
  expect_only_reads();
  heal_store();
  expect_only_reads();
  EXPECT_FALSE(owner().successor.value.is_zero());
}

TEST_F(TieredOwnership, an_object_that_cannot_be_read_back_is_written_once) {
  begin_with_segments();
  const auto writes = std::make_shared<int>();
  cluster_->store_faults = [this, writes](StoreOperation operation, const std::string& key) {
    if (operation == StoreOperation::put && key == owner_key()) ++*writes;
    const bool is_denied = operation == StoreOperation::get && key == owner_key() && contents().contains(key);
    return is_denied ? StoreFault::deny : StoreFault::none;
  };
  restart([&] { contents().erase(owner_key()); });
  cluster_->run_for(30s);
  EXPECT_EQ(*writes, 1);
}

TEST_F(TieredOwnership, a_bucket_that_an_earlier_release_has_claimed_without_listings_keeps_working) {
  begin_with_segments();
  deny_listings_and_absent_objects();
  restart([&] { edit_owner([](auto& owner) { owner.checks_take_over = false; }); });
  expect_offloading();
  restart();
  cluster_->delete_topic("t");
  EXPECT_TRUE(eventually([&] { return keys().empty(); }));
}

TEST_F(TieredOwnership, nothing_is_removed_while_the_owner_object_cannot_be_read) {
  begin_with_segments();
  fail_store(StoreFault::error, StoreOperation::get, owner_key());
  cluster_->run_for(1s);
  cluster_->delete_topic("t");
  cluster_->run_for(5s);
  EXPECT_EQ(keys().size(), 6u);
  heal_store();
  EXPECT_TRUE(eventually([&] { return contents().size() == 1; }));
}

TEST_F(TieredOwnership, a_cluster_from_a_backup_only_reads_until_it_takes_over) {
  begin_with_segments();
  restart([&] { edit_owner([](auto& owner) { owner.position.offset += 1000; }); });
  expect_only_reads();
  cluster_->set_config("t", "retention.bytes", "250");
  cluster_->run_for(3s);
  EXPECT_EQ(consume(1).at(0), "a");
  cluster_->set_config("t", "retention.bytes", "-1");
  edit_owner([](auto& owner) { owner.position.offset -= 1000; });
  expect_offloading();
}

TEST_F(TieredOwnership, the_catalog_tells_brokers_without_that_metadata_that_the_cluster_is_from_a_backup) {
  begin_with_segments();
  start_from_backup();
  const auto before = contents();
  cluster_->restart(2, [] {});
  restart([&] { delete_metadata_log(); });
  expect_only_reads();
  EXPECT_TRUE(contents() == before);
  take_over();
  expect_offloading();
}

TEST_F(TieredOwnership, a_catalog_from_a_backup_lacks_the_owned_offset_although_no_broker_has_the_position) {
  begin_with_segments();
  ASSERT_GE(owner().owned_offset, 0);
  restart([&] { edit_owner([](auto& owner) { ++owner.owned_offset; }); });
  expect_only_reads();
  edit_owner([](auto& owner) { --owner.owned_offset; });
  expect_offloading();
}

TEST_F(TieredOwnership, the_owned_offset_rises_at_each_start_but_only_after_its_commit) {
  begin_with_segments();
  const int64_t first = owner().owned_offset;
  restart();
  const int64_t second = owner().owned_offset;
  EXPECT_GT(second, first);
  cluster_->set_config("__remote_log_metadata", "max.message.bytes", "1");
  restart();
  EXPECT_EQ(owner().position.offset, cluster_->image.last_offset.value);
  EXPECT_EQ(owner().owned_offset, second);
}

TEST_F(TieredOwnership, an_object_of_the_tool_or_of_an_earlier_release_gets_an_owned_offset) {
  begin_with_segments();
  restart([&] { take_over(); });
  ASSERT_GE(owner().owned_offset, 0);
  take_over();
  write_segments({"c"});
  EXPECT_TRUE(eventually([&] { return owner().owned_offset >= 0; }));
}

TEST_F(TieredOwnership, such_a_broker_changes_nothing_until_it_has_read_the_catalog) {
  begin_with_segments();
  start_from_backup();
  const auto before = contents();
  cluster_->cut_off(3);
  restart([&] { delete_metadata_log(); });
  cluster_->run_for(20s);
  EXPECT_TRUE(contents() == before);
}

TEST_F(TieredOwnership, a_broker_that_has_the_position_withdraws_that_record) {
  begin_with_segments();
  start_from_backup();
  restart([&] { store_metadata_batch(1); });
  restart([&] { delete_metadata_log(); });
  expect_offloading();
}

TEST_F(TieredOwnership, a_broker_whose_metadata_is_behind_records_nothing) {
  begin_with_segments();
  const int64_t records = catalog_log().log_end_offset();
  restart([&] { edit_owner([](auto& owner) { owner.position.offset += 1000; }); });
  cluster_->run_for(10s);
  EXPECT_EQ(catalog_log().log_end_offset(), records);
}

TEST_F(TieredOwnership, a_new_catalog_does_not_undo_a_take_over) {
  begin_with_segments();
  edit_owner([](auto& owner) { owner.successor = TopicId(Uuid{7, 7}); });
  replace_catalog();
  expect_only_reads();
}

TEST_F(TieredOwnership, a_cluster_without_an_owner_object_yields_to_another_cluster_that_describes_its_topic) {
  begin_with_segments();
  restart([&] {
    const TopicId successor(Uuid{7, 7});
    edit_owner([](auto& owner) { owner.cluster_id = "restored"; });
    contents()[objects::owner_key("", successor)] = contents().extract(owner_key()).mapped();
    Bytes& object = contents().at(objects::description_key("", id_of("t")));
    objects::TopicDescription description = objects::decode_description(object).value();
    description.owner = successor;
    object = objects::encode_description(description);
  });
  expect_only_reads();
  EXPECT_FALSE(contents().contains(owner_key()));
}

TEST_F(TieredOwnership, a_second_cluster_stays_one_if_it_replaces_its_catalog_while_no_topic_is_tiered) {
  begin_with_segments();
  restart([&] { edit_owner([](auto& owner) { owner.position.offset += 1000; }); });
  cluster_->run_for(10s);
  const auto before = contents();
  cluster_->set_config("t", "remote.log.delete.on.disable", "true");
  cluster_->set_config("t", "remote.storage.enable", "false");
  replace_catalog();
  cluster_->run_for(10s);
  cluster_->set_config("t", "remote.storage.enable", "true");
  expect_only_reads();
  cluster_->delete_topic("t");
  cluster_->run_for(5s);
  EXPECT_TRUE(contents() == before);
}

TEST_F(TieredOwnership, a_new_catalog_keeps_the_lineage) {
  begin_with_segments();
  const Uuid lineage = owner().lineage;
  replace_catalog();
  ASSERT_TRUE(eventually([&] { return contents().contains(owner_key()); }));
  EXPECT_EQ(owner().lineage, lineage);
}

TEST_F(TieredOwnership, a_wrong_bucket_stops_changes_also_on_a_broker_without_replicas) {
  begin_with_segments();
  const auto right = std::exchange(contents(), {});
  cluster_->restart(2, [] {});
  restart();
  expect_only_reads();
  EXPECT_TRUE(contents().empty());
  contents() = right;
  expect_offloading();
}

TEST_F(TieredOwnership, an_earlier_copy_of_the_bucket_is_a_wrong_one_but_an_old_owner_object_alone_is_not) {
  begin_with_segments();
  const auto age = [&] { edit_owner([](auto& owner) { owner.written_ms -= 3'600'000; }); };
  const auto earlier = contents();
  expect_offloading();
  const auto right = std::exchange(contents(), earlier);
  restart(age);
  expect_only_reads();
  contents() = right;
  restart(age);
  expect_offloading();
}

TEST_F(TieredOwnership, after_the_loss_of_the_catalog_only_a_bucket_with_segments_is_claimed) {
  begin_with_segments();
  auto right = std::exchange(contents(), {});
  replace_catalog();
  expect_only_reads();
  EXPECT_TRUE(contents().empty());
  std::erase_if(right, [](const auto& object) { return object.first.starts_with("castellan/"); });
  contents() = right;
  cluster_->run_for(5s);
  expect_offloading();
}

TEST_F(TieredOwnership, a_bucket_without_an_owner_is_claimed_also_after_failed_requests) {
  for (const auto& [fault, operation] : {std::pair(StoreFault::error, StoreOperation::get),
                                         {StoreFault::error, StoreOperation::list},
                                         {StoreFault::deny, StoreOperation::list},
                                         {StoreFault::error, StoreOperation::put},
                                         {StoreFault::lose, StoreOperation::put}}) {
    begin_with_segments();
    std::erase_if(contents(), [](const auto& object) { return object.first.starts_with("castellan/"); });
    const std::string suffix = operation == StoreOperation::get ? ".rsm-manifest" : "";
    fail_store(fault, operation, operation == StoreOperation::put ? owner_key() : suffix);
    restart();
    expect_only_reads();
    heal_store();
    expect_offloading();
    EXPECT_TRUE(contents().contains(owner_key()));
  }
}

TEST_F(TieredOwnership, a_running_owner_does_not_claim_a_store_that_has_become_empty) {
  begin_with_segments("4000");
  const int64_t written_ms = owner().written_ms;
  ASSERT_TRUE(eventually([&] { return owner().written_ms > written_ms; }));
  cluster_->run_for(2s);  // An upload trusts a check for a second.
  const auto right = std::exchange(contents(), {});
  write_segments({"c"});
  cluster_->run_for(5s);
  restart();
  expect_only_reads();
  EXPECT_FALSE(contents().contains(owner_key()));
  contents() = right;
  expect_offloading();
}

TEST_F(TieredOwnership, a_second_cluster_with_a_new_catalog_removes_no_description) {
  begin_with_segments();
  const std::string key = objects::description_key("", id_of("t"));
  restart([&] { edit_owner([](auto& owner) { owner.successor = TopicId(Uuid{7, 7}); }); });
  cluster_->delete_topic("t");
  replace_catalog();
  cluster_->run_for(5s);
  EXPECT_TRUE(contents().contains(owner_key()) && contents().contains(key));
}

TEST_F(TieredOwnership, a_second_cluster_starts_behind_what_the_owner_has_deleted_but_not_in_an_empty_store) {
  begin_with_segments();
  restart([&] { end_lineage(); });
  const auto all = lose_segments();
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).log_start_offset(), 0);
  contents() = all;
  contents().erase(keys(".log").at(0));
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"b", "-"}; }));

  lose_segments();
  Bytes& object = contents().at(objects::description_key("", id_of("t")));
  objects::TopicDescription description = objects::decode_description(object).value();
  description.configs["retention.ms"] = "0";
  object = objects::encode_description(description);
  EXPECT_TRUE(eventually([&] { return consume(1) == Values{"-"}; }));
}

TEST_F(TieredOwnership, a_new_owner_passes_deleted_segments_only_once) {
  begin();
  write_segments({"a", "b", "c"});
  ASSERT_TRUE(eventually([&] { return is_offloaded(1); }));
  restart([&] { end_lineage(); });
  cluster_->run_for(3s);
  fail_store(StoreFault::error, StoreOperation::list);
  contents().erase(keys(".log").at(0));
  take_over();
  cluster_->run_for(3s);
  heal_store();
  EXPECT_TRUE(eventually([&] { return log(1).log_start_offset() == 1; }));
  contents().erase(keys(".log").at(0));
  cluster_->run_for(5s);
  EXPECT_EQ(log(1).log_start_offset(), 1);
}

TEST_F(TieredOwnership, the_description_goes_with_the_segments_also_after_a_restart) {
  begin_with_segments();
  fail_store(StoreFault::error);
  cluster_->delete_topic("t");
  cluster_->run_for(3s);
  restart();
  heal_store();
  EXPECT_TRUE(eventually([&] { return contents().size() == 1; }));
}

TEST_F(TieredOwnership, a_damaged_owner_object_is_not_replaced) {
  begin_with_segments();
  restart([&] { contents().at(owner_key()).at(20) ^= 1; });
  expect_only_reads();
}

TEST_F(TieredOwnership, the_description_follows_the_topic_across_store_errors) {
  begin();
  const std::string key = objects::description_key("", id_of("t"));
  const auto configs = [&] { return objects::decode_description(contents().at(key)).value().configs; };
  ASSERT_TRUE(eventually([&] { return contents().contains(key); }));
  EXPECT_EQ(configs().at("retention.bytes"), "-1");
  fail_store(StoreFault::error, StoreOperation::put);
  cluster_->set_config("t", "max.message.bytes", "5000");
  cluster_->run_for(3s);
  heal_store();
  EXPECT_TRUE(eventually([&] { return configs().contains("max.message.bytes"); }));
  fail_store(StoreFault::error, StoreOperation::remove);
  cluster_->delete_topic("t");
  cluster_->run_for(3s);
  heal_store();
  EXPECT_TRUE(eventually([&] { return !contents().contains(key); }));
}

}  // namespace castellan::broker::tiered_ownership_test
