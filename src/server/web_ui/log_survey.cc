// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/web_ui/log_survey.h"

#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "protocol/wire/messages/describe_log_dirs_request.h"
#include "protocol/wire/messages/describe_log_dirs_response.h"
#include "protocol/wire/messages/list_offsets_request.h"
#include "protocol/wire/messages/list_offsets_response.h"

namespace castellan::web_ui {
namespace {

// A broker handles a request in one turn of the loop that serves its clients.
constexpr size_t partitions_per_request = 1000;
constexpr int64_t latest = -1, earliest = -2, earliest_local = -4;

template <class Number>
void add_if_known(Number& sum, Number value) {
  if (value < 0) return;
  if constexpr (std::is_integral_v<Number>) sum = saturating_add(std::max<Number>(sum, 0), value);
  else sum = std::max<Number>(sum, 0) + value;
}

}  // namespace

bool is_tiered(const image::Image& image, const image::Topic& topic) {
  const auto& settings = image.configs.of_topic(topic.name);
  const auto found = settings.find("remote.storage.enable");
  return found != settings.end() && words::lower_case(trimmed(found->second)) == "true";
}

const Logs::Replica* Logs::Partition::replica(NodeId broker) const {
  const auto found = std::ranges::find(replicas, broker, &Replica::broker);
  return found == replicas.end() ? nullptr : &*found;
}

int64_t Logs::Partition::bytes_at(NodeId broker) const {
  const Replica* found = replica(broker);
  return found ? found->bytes : -1;
}

int64_t Logs::Partition::bytes() const {
  int64_t largest = -1;
  for (const Replica& one : replicas) largest = std::max(largest, one.bytes);
  return largest;
}

const Logs::Partition& Logs::partition(const TopicIdPartition& id) const {
  static const Partition unknown;
  const auto found = partitions.find(id);
  return found == partitions.end() ? unknown : found->second;
}

const Logs::Topic& Logs::topic(TopicId id) const {
  static const Topic unknown;
  const auto found = topics.find(id);
  return found == topics.end() ? unknown : found->second;
}

template <class Response, class Request, class Take>
void LogSurvey::ask(NodeId broker, Request request, int16_t highest_version, Take take) {
  ++open_;
  brokers_.ask<Response>(broker, std::move(request), {highest_version}, [this, broker, take](const auto& response) {
    if (response) {
      take(**response);
    } else {
      round_.incomplete.insert(broker);
      round_.notes.insert(fmt::format("Broker {} could not be asked: {}.", broker, response.error().message));
    }
    close_one();
  });
}

void LogSurvey::close_one() {
  if (--open_ == 0) finish();
}

bool LogSurvey::is_refused(NodeId broker, std::string_view what, int16_t error) {
  const auto code = static_cast<ErrorCode>(error);
  if (code == ErrorCode::NONE) return false;
  const bool denied = code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED || code == ErrorCode::TOPIC_AUTHORIZATION_FAILED;
  denied_ |= denied;
  round_.notes.insert(fmt::format("Broker {} did not report all {}: {}.{}", broker, what, error_name(code),
                                  denied ? " This node's principal needs Describe on the cluster and topics." : ""));
  return true;
}

Logs::Partition* LogSurvey::partition_named(const std::string& topic, int32_t index) {
  const image::Topic* known = round_.image->topics.by_name(topic);
  const auto found = known ? round_.partitions.find({known->id, index}) : round_.partitions.end();
  return found == round_.partitions.end() ? nullptr : &found->second;
}

void LogSurvey::tick(const Facts& facts, MonotonicTime now) {
  now_ = now;
  if (open_ > 0 || now < next_round_) return;
  round_ = {.image = facts.image, .begun = now};
  open_ = 1;
  denied_ = false;
  for (const auto& [id, topic] : facts.image->topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) round_.partitions.try_emplace({id, index});
  }
  ask_offsets(latest, &Logs::Partition::end);  // first, because the rate takes `now` for their time
  ask_offsets(earliest, &Logs::Partition::start);
  ask_offsets(earliest_local, &Logs::Partition::local_start);
  for (const auto& [id, broker] : facts.image->cluster.brokers) {
    if (!broker.fenced) ask_directories(id);
  }
  close_one();
}

void LogSurvey::ask_offsets(int64_t timestamp, int64_t Logs::Partition::* field) {
  std::map<NodeId, size_t> counts;
  std::map<std::pair<NodeId, size_t>, wire::ListOffsetsRequest> requests;  // each leader's, numbered
  for (const auto& [id, topic] : round_.image->topics.by_id) {
    if (timestamp == earliest_local && !is_tiered(*round_.image, topic)) continue;
    for (const auto& [index, partition] : topic.partitions) {
      const NodeId leader = partition.leader();
      if (leader == no_node) continue;
      auto& topics = requests[{leader, counts[leader]++ / partitions_per_request}].topics;
      if (topics.empty() || topics.back().name != topic.name) topics.push_back({.name = topic.name});
      topics.back().partitions.push_back({.partition_index = index, .timestamp = timestamp});
    }
  }
  for (auto& [key, request] : requests) {
    const NodeId leader = key.first;
    request.replica_id = no_node.value;  // as a consumer: up to the high watermark
    ask<wire::ListOffsetsResponse>(leader, std::move(request), 8, [this, leader, field](const auto& response) {
      for (const auto& topic : response.topics) {
        for (const auto& one : topic.partitions) {
          Logs::Partition* partition = partition_named(topic.name, one.partition_index);
          if (partition && !is_refused(leader, "offsets", one.error_code)) partition->*field = one.offset;
        }
      }
    });
  }
}

void LogSurvey::ask_directories(NodeId broker) {
  std::vector<wire::DescribeLogDirsRequest> requests(1);  // one without topics still describes the disks
  size_t count = 0;
  for (const auto& [id, topic] : round_.image->topics.by_id) {
    for (const auto& [index, partition] : topic.partitions) {
      if (!image::contains(partition.replicas(), broker)) continue;
      if (count++ == requests.size() * partitions_per_request) requests.emplace_back();
      auto& topics = *requests.back().topics;
      if (topics.empty() || topics.back().topic != topic.name) topics.push_back({.topic = topic.name});
      topics.back().partitions.push_back(index);
    }
  }
  for (auto& request : requests) {
    ask<wire::DescribeLogDirsResponse>(broker, std::move(request), 4, [this, broker](const auto& response) {
      if (is_refused(broker, "log directories", response.error_code)) return;
      for (size_t at = 0; at < response.results.size(); ++at) take_directory(broker, at, response.results[at]);
    });
  }
}

template <class Directory>
void LogSurvey::take_directory(NodeId broker, size_t position, const Directory& directory) {
  auto disk = std::ranges::find_if(
      round_.disks, [&](const auto& one) { return one.broker == broker && one.path == directory.log_dir; });
  if (disk == round_.disks.end()) {
    disk = round_.disks.insert(disk, {broker, directory.log_dir, directory.error_code == 0, 0, directory.total_bytes,
                                      directory.usable_bytes, position});
  }
  for (const auto& topic : directory.topics) {
    for (const auto& one : topic.partitions) {
      Logs::Partition* partition = partition_named(topic.name, one.partition_index);
      if (!partition) continue;
      add_if_known(disk->log_bytes, one.partition_size);
      if (one.is_future_key)
        round_.moves.push_back({{topic.name, one.partition_index}, broker, disk->path, one.partition_size});
      else partition->replicas.push_back({broker, position, one.partition_size});
    }
  }
}

void LogSurvey::finish() {
  using namespace std::chrono_literals;
  constexpr Duration min_rate_window = 2s, pause_per_replica = 100us;
  const bool shifts = !newer_->image || round_.begun - newer_->begun >= min_rate_window;
  if (shifts) older_ = newer_;
  const Logs& base = older_->image ? *older_ : *newer_;
  Duration pause = denied_ ? 10s : 1s;  // each denial is a line in a broker's log
  for (auto& [id, partition] : round_.partitions) {
    if (const int64_t before = base.partition(id).end; before >= 0 && partition.end >= 0) {
      partition.records_per_second = static_cast<double>(std::max<int64_t>(0, partition.end - before)) /
                                     std::chrono::duration<double>(round_.begun - base.begun).count();
    }
    Logs::Topic& topic = round_.topics[id.topic];
    const bool has_offsets = partition.start >= 0 && partition.end >= 0;
    topic.complete &= has_offsets && partition.bytes() >= 0;
    if (has_offsets) add_if_known(topic.records, std::max<int64_t>(0, partition.end - partition.start));
    add_if_known(topic.records_per_second, partition.records_per_second);
    add_if_known(topic.bytes, partition.bytes());
    for (const Logs::Replica& replica : partition.replicas) add_if_known(topic.bytes_of_all_replicas, replica.bytes);
    pause += pause_per_replica * std::max<int64_t>(1, std::ssize(partition.replicas));
  }
  std::ranges::sort(round_.disks, {}, [](const Logs::Disk& one) { return std::tie(one.online, one.broker, one.path); });
  std::ranges::sort(round_.moves, {}, [](const Logs::Move& one) { return std::tie(one.partition, one.broker); });
  found_ = std::make_shared<Logs>(std::exchange(round_, {}));
  if (shifts) newer_ = found_;
  next_round_ = now_ + pause;
}

}  // namespace castellan::web_ui
