// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: a SharePartitionManager on real partitions in memory. The test writes the metadata, moves the clock, and
// responds in place of the share coordinator and of the dead-letter topic's leader.
//
// Broker 1 leads topic "t" (two partitions) and __share_group_state. The group is "g". Each function that changes
// something runs the loop until it is idle.

#pragma once

#include <gtest/gtest.h>

#include <deque>

#include "broker/share_fetch/share_partition_manager.h"
#include "coordinator/service/peers.h"
#include "coordinator/service/share_persister.h"
#include "metadata/image/apply.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"
#include "system/io/memory/memory_file_system.h"
#include "system/io/test_channel.h"

namespace castellan::share_fetch {

// Its workers run on the loop, and its controller never responds.
class TestLoop final : public io::Clock, public io::Loop, public io::Workers, public io::ControllerChannel {
 public:
  MonotonicTime monotonic() const override { return time.monotonic; }
  WallTime wall() const override { return time.wall; }
  void post(Task task) override { tasks.push_back(std::move(task)); }
  void wake_at(MonotonicTime) override {}
  void run(Task task) override { post(std::move(task)); }
  void call(io::ControllerRequest, Callback) override {}

  Now time{{1'000'000'000}, {1'700'000'000'000}};
  std::deque<Task> tasks;
};

class TestSurroundings {
 public:
  explicit TestSurroundings(const config::ConfigMap& broker_settings = {});

  void run();
  void pass(std::chrono::milliseconds time);

  TopicId create_topic(const std::string& name, int32_t count, const config::ConfigMap& settings = {});
  void delete_topic();
  void configure_group(const config::ConfigMap& settings);
  void set_share_version(int16_t level);
  // Elects these leaders of t-0. Each one begins a leader epoch, and only the last is published.
  void elect(std::initializer_list<int32_t> leaders);

  // One batch with the current time. The value of each record is "v" and its offset.
  void append(int records, int32_t index = 0);
  log::Log& log(int32_t index = 0);
  share::SessionPtr open_session(const std::string& member, uint64_t connection = 1);

  // The requests that wait for a response, oldest first, by the names of their APIs.
  std::vector<std::string> pending() const;
  // The oldest of them. It throws if that is of another API.
  template <class Request>
  Request request() const {
    if (sent_.at(0).api_key != Request::info().key) throw std::logic_error("pending: " + pending().front());
    return wire::decode_exactly<Request>(sent_.front().version, sent_.front().body).value();
  }
  template <class Response>
  void respond(const Response& response) {
    const Sent sent = std::move(sent_.at(0));
    sent_.pop_front();
    sent.done(wire::encode_to_bytes(response, sent.version));
    run();
  }
  // These two respond for each partition of the oldest request. The second returns what was to be written for the last.
  void respond_to_read(const share::State& state, ErrorCode error = ErrorCode::NONE);
  share::State respond_to_write(ErrorCode error = ErrorCode::NONE);

  SharePartitionManager& manager() { return manager_; }
  const Metrics& metrics() { return manager_.surroundings().metrics; }
  io::MemoryFileSystem& files() { return files_; }
  Now now() const { return loop_.time; }
  TopicIdPartition partition(int32_t index = 0) const { return {topic_, index}; }

 private:
  struct Sent {
    int16_t api_key;
    int16_t version;
    Bytes body;
    io::Channel::Callback done;
  };

  void apply(const image::MetadataRecord& record);
  void publish();

  TestLoop loop_;
  io::MemoryFileSystem files_;
  io::ParallelWorkers workers_{[this](size_t number) -> io::Workers* { return number == 0 ? &loop_ : nullptr; }};
  metrics::Registry registry_;
  store::Context context_;
  store::ReplicaListener listener_;
  store::ReplicaManager partitions_{context_, listener_, 1};
  io::RecordingChannel other_brokers_;
  std::deque<Sent> sent_;
  coordinator::Peers peers_;
  coordinator::SharePersister persister_{context_, peers_};
  SharePartitionManager manager_{{context_, partitions_, peers_, persister_, Metrics(registry_)}};
  image::Image image_;
  image::ImagePtr published_;
  TopicId topic_;
};

using Names = std::vector<std::string>;

template <class T>
ErrorCode code_of(const Result<T>& result) {
  return result ? ErrorCode::NONE : result.error().code;
}

}  // namespace castellan::share_fetch
