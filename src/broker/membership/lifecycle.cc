// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/membership/lifecycle.h"

#include <spdlog/spdlog.h>

#include "broker/broker.h"
#include "broker/membership/handover.h"
#include "broker/membership/lease.h"
#include "common/base/backoff.h"
#include "metadata/image/image.h"
#include "protocol/wire/file_settings.h"
#include "protocol/wire/handover.h"
#include "replica/manager/replica_manager.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_heartbeat_response.h"

namespace castellan::broker {

namespace {

using std::chrono::milliseconds;

// Controllers that are too old for the second one have no metadata.version that supports what it says.
constexpr int16_t heartbeat_version = 1;
constexpr int16_t heartbeat_version_with_cordoned_directories = 2;

// While the broker starts, stops or is refused, it asks again soon; an idle cluster hears of it every interval only.
constexpr milliseconds retry_first{20};
constexpr milliseconds retry_most{1000};

}  // namespace

void Lifecycle::retry() { again_in(exponential_backoff(attempts_++, retry_first, retry_most)); }

void Lifecycle::start(std::function<void()> ready, std::function<void(std::string)> failed) {
  ready_ = std::move(ready);
  failed_ = std::move(failed);
  listeners_ = broker_.options().advertised_listeners;
  register_as(broker_.options().incarnation);
}

void Lifecycle::again_in(Duration delay) {
  broker_.deadlines().cancel(next_);
  next_ = broker_.deadlines().add(broker_.now().monotonic + delay, [this] {
    if (state_ == State::registering) {
      register_broker();
    } else if (state_ != State::left) {
      heartbeat();
    }
  });
}

void Lifecycle::hurry() {
  if (in_flight_) {
    hurry_ = true;
  } else if (state_ != State::idle && state_ != State::registering && state_ != State::left) {
    heartbeat();
  }
}

void Lifecycle::on_directory_failed(const std::string& path) {
  if (state_ == State::idle) return;  // the registration will not name it
  const size_t offline = broker_.partitions().directories().offline_ids().size();
  const auto patience = broker_.server().milliseconds("log.dir.failure.timeout.ms");
  broker_.deadlines().add(broker_.now().monotonic + patience, [this, offline, path] {
    if (offline_told_ >= offline || state_ == State::leaving || state_ == State::left) return;
    failed_(fmt::format("no controller has heard within log.dir.failure.timeout.ms that log directory {} has failed; broker {} ends, so that "
                        "others lead its partitions",
                        path, broker_.node_id()));
  });
  hurry();
}

void Lifecycle::heartbeat() {
  if (in_flight_) {
    hurry_ = true;
    return;
  }
  broker_.deadlines().cancel(next_);
  auto& directories = broker_.partitions().directories();
  wire::BrokerHeartbeatRequest request;
  request.broker_id = broker_.node_id().value;
  request.broker_epoch = broker_.context().broker_epoch;
  request.current_metadata_offset = broker_.applied_offset().value;
  // The logs are not open before the broker has caught up.
  const auto reports = state_ == State::catching_up ? std::vector<wire::LogReport>{} : log_reporter_.take();
  request.unknown_tagged_fields.push_back(wire::encode_log_reports(reports));
  load_reporter_.add_report(request.unknown_tagged_fields);
  if (!reports.empty()) request.unknown_tagged_fields.push_back(wire::encode_log_histories(reports));
  const config::ServerConfig& file = broker_.static_server();
  wire::FileSettings settings{.min_isr = static_cast<int32_t>(file.values.integer("min.insync.replicas"))};
  if (file.given.contains("default.replication.factor")) settings.replication_factor = static_cast<int32_t>(file.values.integer("default.replication.factor"));
  if (broker_.handover().is_expected()) request.unknown_tagged_fields.push_back(wire::encode_handover(broker_.handover().confirmed_notice()));
  wire::add_file_settings(request.unknown_tagged_fields, settings);
  std::ranges::sort(request.unknown_tagged_fields, {}, &wire::RawTaggedField::tag);
  // A starting broker stays fenced until its last report, so that it leads its partitions when it is ready.
  request.want_fence = state_ == State::catching_up || (!was_ready_ && state_ == State::unfencing && log_reporter_.has_unsent());
  request.want_shut_down = state_ == State::leaving;
  for (const auto& id : directories.offline_ids()) request.offline_log_dirs.push_back(id.value);
  offline_sent_ = request.offline_log_dirs.size();
  int16_t version = heartbeat_version;
  if (broker_.image().features.version_or_minimum().cordoned_log_dirs_supported()) {
    version = heartbeat_version_with_cordoned_directories;
    // Until the metadata has been read, nobody knows what is cordoned there.
    if (state_ != State::catching_up) {
      request.cordoned_log_dirs.emplace();
      for (const auto& id : directories.cordoned_ids()) request.cordoned_log_dirs->push_back(id.value);
    }
  }
  // The controller gives this broker's partitions to others as soon as it reads that.
  if (request.want_shut_down) broker_.lease().end();
  broker_.lease().on_heartbeat_sent();
  in_flight_ = true;
  broker_.context().controller.ask<wire::BrokerHeartbeatResponse>(request, version, [this](const auto& response) { on_heartbeat(response); });
}

void Lifecycle::on_heartbeat(const Result<wire::BrokerHeartbeatResponse>& response) {
  in_flight_ = false;
  if (state_ == State::left) return;
  const auto error = response ? static_cast<ErrorCode>(response->error_code) : response.error().code;
  const bool wants_lease = state_ == State::unfencing || state_ == State::running;
  if (error == ErrorCode::NONE && !response->is_fenced && wants_lease) broker_.lease().on_heartbeat_accepted();
  else if (error != ErrorCode::NONE || state_ == State::running) broker_.lease().end();
  if (error != ErrorCode::NONE) {
    log_reporter_.repeat_all();
    // Somebody has taken it out of the cluster: it comes back when it is started again, not by itself. Where the metadata goes on naming it, the
    // controllers have lost their memory, and it registers anew.
    const bool unregistered = error == ErrorCode::BROKER_ID_NOT_REGISTERED && was_ready_ && (state_ == State::running || state_ == State::unfencing);
    const bool named = broker_.image().cluster.broker(broker_.node_id()) != nullptr;
    constexpr int attempts_until_memory_counts = 10;
    if (unregistered && named && attempts_ < attempts_until_memory_counts) return retry();
    if (unregistered && !named) {
      if (std::exchange(last_refusal_, "broker was unregistered") != "broker was unregistered") {
        spdlog::warn("broker {} was unregistered; it takes part again after a restart", broker_.node_id());
      }
      return again_in(retry_most);
    }
    if ((error == ErrorCode::STALE_BROKER_EPOCH || error == ErrorCode::BROKER_ID_NOT_REGISTERED) && state_ != State::leaving) {
      spdlog::warn("the controller does not know broker {} with epoch {}: {}; registering anew", broker_.node_id(), broker_.context().broker_epoch, error_name(error));
      state_ = State::registering;
      attempts_ = 0;
      return register_broker();
    }
    if (state_ == State::unfencing || state_ == State::catching_up) last_refusal_ = error_name(error);
    return retry();
  }
  attempts_ = 0;
  last_refusal_.clear();
  // Controllers pass over directories that the metadata does not have. That matters only where another broker could lead.
  if (directories_known() || broker_.image().cluster.brokers.size() < 2) offline_told_ = offline_sent_;
  fenced_ = response->is_fenced;
  if (state_ == State::running && fenced_) {
    spdlog::warn("broker {} was fenced: the controller had not heard of it in time", broker_.node_id());
    state_ = State::unfencing;
  }
  // Unless the metadata names each replica's directory, a start without one of the disks would not notice the loss.
  if (state_ == State::leaving && response->should_shut_down && !broker_.partitions().has_pending_assignments()) return finish_leaving();
  if (state_ == State::unfencing && !response->is_fenced) {
    state_ = State::running;
    spdlog::info("broker {} is unfenced", broker_.node_id());
    was_ready_ = true;
    announce_if_listed();
  }
  load_reporter_.on_response(state_ == State::running ? wire::decode_load_request(response->unknown_tagged_fields) : std::nullopt);
  if (state_ == State::catching_up) return begin_unfencing_if_caught_up();
  if (state_ == State::running && (registration_lacks_directories() || listeners_ != registered_listeners_)) return register_broker();
  if (std::exchange(hurry_, false) || log_reporter_.has_unsent() || load_reporter_.has_unsent()) return heartbeat();
  again_in(state_ == State::running ? Duration(broker_.server().milliseconds("broker.heartbeat.interval.ms")) : Duration(retry_first));
}

void Lifecycle::on_controller_changed() {
  log_reporter_.repeat_all();
  // The new controller decides within one session timeout which brokers have returned.
  if (state_ == State::registering) {
    attempts_ = 0;
    if (!in_flight_) again_in({});
  }
  hurry();
}

void Lifecycle::on_image() {
  log_reporter_.on_image();
  announce_if_listed();
  if (state_ == State::catching_up) begin_unfencing_if_caught_up();
  else if (log_reporter_.has_unsent() && attempts_ == 0) hurry();  // after a failure the retry has them
}

void Lifecycle::on_log_online(const TopicIdPartition& id) {
  log_reporter_.repeat(id);
  const bool sends_reports = state_ == State::unfencing || state_ == State::running;
  if (sends_reports && log_reporter_.has_unsent() && !in_flight_ && attempts_ == 0) again_in({});
}

// The heartbeat's response can overtake the metadata. Clients that wait for the listeners would then get a Metadata response
// without this broker, or without any. librdkafka closes the connections to missing brokers, and can hang when it does.
void Lifecycle::announce_if_listed() {
  if (!ready_ || state_ != State::running || broker_.applying()) return;
  const auto* self = broker_.image().cluster.broker(broker_.node_id());
  if (self && !self->fenced) std::exchange(ready_, nullptr)();
}

void Lifecycle::begin_unfencing_if_caught_up() {
  if (in_flight_) return;
  const auto* self = broker_.image().cluster.broker(broker_.node_id());
  if (self && self->epoch.value == broker_.context().broker_epoch && !broker_.applying()) {
    // A controller on an empty volume gives out the epochs of earlier incarnations again.
    if (self->incarnation_id != incarnation_) {
      state_ = State::registering;
      return again_in(retry_most);
    }
    if (broker_.partitions().take_eligible_in_error()) {
      spdlog::warn("broker {} has lost records that were on its disk: it registers as after a crash, when its session has ended", broker_.node_id());
      return register_as(IncarnationId{broker_.prng().uuid()});
    }
    state_ = State::unfencing;
    log_reporter_.repeat_all();  // reports count for one broker epoch
    broker_.lease().begin();
    return heartbeat();
  }
  again_in(retry_first);
}

int Lifecycle::kafka_state() const {
  switch (state_) {
    case State::idle:
      return 0;
    case State::registering:
    case State::catching_up:
    case State::unfencing: {
      // KIP-631 has no way back from RUNNING. RECOVERY begins when the broker has caught up with the metadata.
      if (was_ready_) return 3;
      const auto* self = broker_.image().cluster.broker(broker_.node_id());
      return self && self->epoch.value == broker_.context().broker_epoch ? 2 : 1;
    }
    case State::running:
      return 3;
    case State::leaving:
      return 6;
    case State::left:
      return 7;
  }
  return 0;
}

std::string Lifecycle::not_ready_because() const {
  const auto why = [this](std::string_view text) {
    return last_refusal_.empty() ? std::string(text) : fmt::format("{}: {}", text, last_refusal_);
  };
  switch (state_) {
    case State::idle:
      return "the broker has not started yet";
    case State::registering:
      return why("the broker is not registered with the controller");
    case State::catching_up:
      if (broker_.applying()) return "the broker is opening its partitions";
      return why(fmt::format("the broker has read the metadata up to offset {} only, which does not have its registration", broker_.image().last_offset));
    case State::unfencing:
      return why("the broker is fenced: the controller has not let it take part yet");
    case State::running:
      if (was_ready_ && broker_.image().cluster.broker(broker_.node_id()) == nullptr) return "the broker was unregistered. Restart it";
      return ready_ ? "the broker's metadata does not show it as unfenced yet" : "";
    case State::leaving:
    case State::left:
      return "the broker is stopping";
  }
  return {};
}

void Lifecycle::leave(std::function<void()> done, Duration patience) {
  left_ = std::move(done);
  broker_.handover().prepare([this, patience] { ask_to_leave(patience); });
}

void Lifecycle::ask_to_leave(Duration patience) {
  if (state_ == State::idle || state_ == State::registering) return finish_leaving();  // nothing to leave
  if (!broker_.server().values.boolean("controlled.shutdown.enable")) return finish_leaving();
  state_ = State::leaving;
  patience_ = broker_.deadlines().add(broker_.now().monotonic + patience, [this] {
    spdlog::warn("the controller has not let broker {} go; stopping all the same", broker_.node_id());
    finish_leaving();
  });
  heartbeat();
}

void Lifecycle::finish_leaving() {
  if (state_ == State::left) return;
  state_ = State::left;
  broker_.deadlines().cancel(next_);
  broker_.deadlines().cancel(patience_);
  if (left_) std::exchange(left_, nullptr)();
}

}  // namespace castellan::broker
