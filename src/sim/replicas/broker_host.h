// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A machine with a broker on it, the one that the server runs: its loop and its helpers are lanes, its disk is in
// memory.
//
// One thread.

#pragma once

#include <memory>

#include "broker/broker.h"
#include "sim/broker_reactors.h"
#include "sim/replicas/controller_host.h"
#include "system/io/forwarding_files.h"
#include "system/io/memory/memory_file_system.h"

namespace castellan::sim {

class BrokerHost final : public Host, private io::Loop, private io::ControllerChannel {
 public:
  BrokerHost(Schedule& schedule, Network& network, Prng& random, const Trace& trace, const ControllerHost& controller,
             int id, size_t reactors, const std::string& properties);
  ~BrokerHost() override;

  void start();
  // kill -9: what was written survives.
  void kill();
  // The power fails: what was not synced is lost.
  void crash();
  // SIGTERM; `ended` is called when it has come to its end.
  void stop(std::function<void()> ended);
  void pause_until(MonotonicTime time);
  // Another program's files take this part of the volume.
  void set_other_files(int percent) { volume_.other_percent = percent; }
  io::DiskSpace disk_space() const { return volume_.disk_space("/").value(); }

  bool running() const override { return broker_ != nullptr; }
  int life() const override { return life_; }
  void deliver(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) override;
  void tell(std::function<void()> work) override { post(std::move(work)); }

  int id() const { return id_; }
  bool ending() const { return ending_; }
  broker::Broker& broker() { return *broker_; }
  // Null where it has none, or is down.
  store::Partition* partition(TopicId topic, int32_t index);
  const std::string& failure() const { return failure_; }

 private:
  class Helpers;
  struct SharedVolume final : io::ForwardingFiles {
    using ForwardingFiles::ForwardingFiles;
    Result<io::DiskSpace> disk_space(const std::string& path) const override {
      TRY(io::DiskSpace space, ForwardingFiles::disk_space(path));
      space.usable_bytes -= space.total_bytes / 100 * other_percent;
      return space;
    }

    int other_percent = 0;
  };

  // io::Loop
  void post(Task task) override;
  void after_handler(Task task) override { reactors_->after_handler(std::move(task)); }
  void wake_at(MonotonicTime due) override;
  // io::ControllerChannel
  void call(io::ControllerRequest request, io::ControllerChannel::Callback done) override;

  void follow_metadata();
  void drop();

  Schedule& schedule_;
  Network& network_;
  Prng& random_;
  const Trace& trace_;
  const ControllerHost& controller_;
  const int id_;
  const size_t reactor_count_;
  config::ServerConfigPtr config_;
  SkewedClock clock_;
  io::MemoryFileSystem disk_;
  SharedVolume volume_{disk_};
  std::unique_ptr<Schedule::Lane> loop_, helpers_;
  std::unique_ptr<Helpers> workers_;
  std::unique_ptr<BrokerReactors> reactors_;
  io::Placement placement_;  // for the next request
  std::unique_ptr<broker::Broker> broker_;
  int life_ = 0;
  bool ending_ = false;
  std::string failure_;
};

}  // namespace castellan::sim
