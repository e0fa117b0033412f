// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Some brokers for tests, each on a disk in memory, that reach one another: what one sends to another is handled by
// it, on the one loop that they share. The test is the controller: it writes the metadata, and grants what leaders ask
// for their in-sync replicas.
//
//   TestCluster cluster(3);
//   cluster.create_topic("t", {1, 2, 3});          // replicas of partition 0, the first one leads
//   cluster.produce(1, "t", "a");                   // by broker 1, acks=all; the error of its response
//   cluster.values(2, "t");                         // what lies in broker 2's log
//   cluster.cut_off(3);  cluster.pass(...);

#pragma once

#include <set>

#include "broker/testing/test_broker.h"
#include "broker/testing/test_requests.h"
#include "replica/manager/replica_manager.h"
#include "system/io/memory/memory_object_store.h"

namespace castellan::broker {

class TestCluster {
 public:
  explicit TestCluster(int brokers, const config::ConfigMap& settings = {});
  ~TestCluster();

  // Raises metadata.version to where replicas have directories: the test's controller then takes resignations.
  void enable_directory_assignment();
  void set_metadata_version(int16_t level);
  int32_t leader(const std::string& topic) const;
  void create_topic(const std::string& name, std::vector<int32_t> replicas, const config::ConfigMap& settings = {});
  void add_partition(const std::string& topic, int32_t index, std::vector<int32_t> replicas);
  void delete_topic(const std::string& name);
  // Registers the broker again as one of Apache Kafka, in the same epoch.
  void drop_features(int32_t broker);
  void set_config(const std::string& topic, const std::string& name, const std::string& value);
  // Another leader, in the next leader epoch; and other in-sync replicas.
  void elect(const std::string& topic, int32_t leader, std::vector<int32_t> isr, std::vector<int32_t> elr = {});
  std::vector<int32_t> isr(const std::string& topic) const;

  // Responses between it and other brokers no longer arrive; those in flight are lost.
  void cut_off(int32_t broker) { away_.insert(broker); }
  void reconnect(int32_t broker) { away_.erase(broker); }
  void pass(std::chrono::milliseconds time);
  // In steps of 200 ms.
  void run_for(std::chrono::milliseconds time);
  // No timer runs, as in a process that is paused.
  void advance_clock(std::chrono::milliseconds time) { clock_.advance(time); }
  // New images do not reach that broker until they are released.
  void withhold_metadata(int32_t broker) { without_metadata_.emplace(broker, clock_.monotonic()); }
  void release_metadata(int32_t broker);
  TestController& controller(int32_t broker);
  // kill -9 of a follower, and a start on the same disk.
  void restart(int32_t broker, const std::function<void()>& while_down);

  // Store operations that a fault has held go on.
  void release_stores();

  // Until it has a response, or a second has passed.
  ErrorCode produce(int32_t broker, const std::string& topic, std::string_view value, int16_t acks = -1);
  template <class Response, class RequestBody>
  Response call(int32_t broker, const RequestBody& body, int16_t version) {
    auto request = std::make_shared<TestRequest>(RequestBody::info(), &body, version);
    at(broker).handle(request);
    settle();
    for (int i = 0; i < 200 && !request->answered(); ++i) pass(std::chrono::milliseconds(10));
    last_ = request;  // views of records point into its response
    return TestBroker::read<Response>(*request);
  }
  // All records of partition 0 in the log of that broker, committed or not.
  std::vector<std::string> values(int32_t broker, const std::string& topic);
  store::Partition& partition(int32_t broker, const std::string& topic);
  Broker& at(int32_t broker);
  io::MemoryFileSystem& disk(int32_t broker);

  // Brokers that would have ended their node, and why; where a test does not expect it, it fails.
  std::map<int32_t, std::string> ended;
  bool may_end = false;
  image::Image image;
  int alterations = 0;  // counts the granted ISR changes
  bool grants = true;   // those, and producer ids
  NodeId active_controller = no_node;
  std::map<int16_t, int16_t> last_versions;  // versions of the requests between brokers, by API key
  // With remote.log.storage.system.enable=true, the brokers use this bucket and a metadata topic with one partition.
  io::MemoryBucket bucket;
  io::MemoryObjectStore::Hook store_faults;
  // It has the folders that may use the reserve of local retention, for each broker.
  std::map<int32_t, std::set<std::string>> reserve_users;

 private:
  struct Node;
  class Channel;

  template <class M>
  void apply(M record, int16_t version);
  void add_remote_storage(Node& node, Options& options);
  void publish();
  void settle();
  Result<Bytes> assign_directories(int32_t broker, const io::ControllerRequest& request);
  Result<Bytes> allocate_producer_ids(int32_t broker);
  Result<Bytes> control(int32_t broker, const io::ControllerRequest& request);

  TestClock clock_;
  TestLoop loop_;
  TestWorkers workers_;
  std::map<int32_t, std::unique_ptr<Node>> nodes_;
  std::set<int32_t> away_;
  std::map<int32_t, MonotonicTime> without_metadata_;  // since when
  std::shared_ptr<TestRequest> last_;
  uint64_t last_topic_ = 100;
};

}  // namespace castellan::broker
