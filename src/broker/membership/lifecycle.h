// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The broker's place in the cluster: registers, heartbeats, asks to be unfenced when its logs are open, and to be let go
// when it stops (KIP-631).
//
//   registering --accepted--> catching up --image has us, logs are open--> unfencing --unfenced--> running
//   running --leave--> leaving --the controller has moved our leaders--> left
//
// A controller that does not know our epoch (any more) sends us back to registering. So do logs that lack records though
// the controller takes them for whole: as another incarnation, which was not stopped cleanly.
//
// Owner: Broker. One loop.

#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "broker/membership/load_reporter.h"
#include "broker/membership/log_reporter.h"
#include "common/base/deadlines.h"
#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/config/server_config.h"

namespace castellan::wire {
struct BrokerHeartbeatResponse;
struct BrokerRegistrationResponse;
}

namespace castellan::broker {

class Broker;

class Lifecycle {
 public:
  explicit Lifecycle(Broker& broker) : broker_(broker), log_reporter_(broker), load_reporter_(broker) {}

  // `ready` is called once, when the broker is unfenced and its metadata shows that;
  // `failed` when it could not register, or tell of a failed directory, in time.
  void start(std::function<void()> ready, std::function<void(std::string)> failed);
  // A newer image is applied: its logs are open.
  void on_image();
  // A newer image lacks this process's registration. It may show that the earlier process is fenced.
  void on_image_before_registration();
  // A log has been opened or flushed. An election may be waiting for its report.
  void on_log_online(const TopicIdPartition& id);
  // The broker has other endpoints now. It registers them with the same incarnation, so it keeps its epoch and its partitions.
  void advertise(std::vector<config::Listener> listeners);
  // The quorum has another leader, which has none of this broker's log reports.
  void on_controller_changed();
  // Something has changed that the controller should hear of at once.
  void hurry();
  // Until the controller knows, this broker leads partitions that it cannot serve. So it ends after log.dir.failure.timeout.ms.
  void on_directory_failed(const std::string& path);
  // Calls back once, when the controller has let go or `patience` has passed; at once without controlled.shutdown.enable.
  void leave(std::function<void()> done, Duration patience);

  bool running() const { return state_ == State::running; }
  // The controller has said so: others lead what this broker led. Any reactor.
  bool fenced() const { return fenced_; }
  // Kafka's number of this state, for metrics.
  int kafka_state() const;
  // Empty when running; else what is missing, in words.
  std::string not_ready_because() const;

 private:
  enum class State { idle, registering, catching_up, unfencing, running, leaving, left };

  // --- lifecycle_registration.cc
  void register_as(IncarnationId incarnation);
  void register_broker();
  void on_registered(const Result<wire::BrokerRegistrationResponse>& response);
  // The metadata has this broker's log directories.
  bool directories_known() const;
  Offset registration_offset() const;
  // It was written under a metadata.version before 3.7-IV2, or by a downgrade to one, and the level was raised since.
  bool registration_lacks_directories() const;

  void begin_unfencing_if_caught_up();
  void announce_if_listed();
  void heartbeat();
  void on_heartbeat(const Result<wire::BrokerHeartbeatResponse>& response);
  void again_in(Duration delay);
  // Later with each attempt.
  void retry();
  void ask_to_leave(Duration patience);
  void finish_leaving();

  Broker& broker_;
  LogReporter log_reporter_;
  LoadReporter load_reporter_;
  IncarnationId incarnation_;
  std::vector<config::Listener> listeners_;             // to register
  std::vector<config::Listener> registered_listeners_;  // of the last registration that was accepted
  State state_ = State::idle;
  bool in_flight_ = false;
  bool was_ready_ = false;
  bool hurry_ = false;
  bool waits_for_predecessor_ = false;  // A registration was refused as a duplicate, and no image has ended that yet.
  std::atomic<bool> fenced_ = false;
  Offset replaced_registration_{-1};  // by registering again; the metadata shows that a moment later
  int attempts_ = 0;
  size_t offline_sent_ = 0;  // directories, in the last heartbeat; none comes back while the broker runs
  size_t offline_told_ = 0;  // in the last one that was answered
  MonotonicTime register_by_;
  Deadlines::Id next_{};
  Deadlines::Id patience_{};
  std::string last_refusal_;
  std::function<void()> ready_;
  std::function<void(std::string)> failed_;
  std::function<void()> left_;
};

}  // namespace castellan::broker
