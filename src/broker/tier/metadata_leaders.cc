// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/metadata_leaders.h"

#include "common/base/backoff.h"
#include "remote/catalog/events.h"
#include "replica/manager/context.h"

namespace castellan::tier {

MetadataLeaders::Change MetadataLeaders::update() {
  const image::Topic* topic = context_.image().topics.by_name(catalog::metadata_topic);
  const TopicId id = topic ? topic->id : TopicId{};
  std::vector<MetadataLeader> leaders;
  while (const auto* partition = topic ? topic->partition(static_cast<int32_t>(leaders.size())) : nullptr)
    leaders.push_back({partition->leader(), partition->leader_epoch().value});
  const Change change = id != topic_id_ || leaders.size() != leaders_.size() ? Change::topic
                        : leaders != leaders_                                ? Change::leaders
                                                                             : Change::none;
  if (change == Change::topic) {
    if (!leaders_.empty() && id != topic_id_) {
      complain(fmt::format("{} was deleted. The remote segments that it described cannot be read any more",
                           catalog::metadata_topic));
    }
    ++generation_;
  }
  topic_id_ = id;
  leaders_ = std::move(leaders);
  return change;
}

int32_t MetadataLeaders::index_of(const TopicIdPartition& partition) const {
  return catalog::metadata_partition(partition, count());
}

int32_t MetadataLeaders::max_wait_ms() const {
  return static_cast<int32_t>(std::clamp<int64_t>(context_.server().values.integer("request.timeout.ms") / 2, 1, 5000));
}

void MetadataLeaders::finish(MetadataRequests& requests, std::string_view action, NodeId broker,
                             const Result<void>& result, std::function<void()> next) {
  // A leader change explains fewer failures than these, which take about 15 s.
  constexpr int silent_failures = 20;
  auto end = [this, &requests, next = std::move(next)] {
    --requests.in_flight;
    if (is_running_) next();
  };
  if (result) {
    requests.failures = 0;
    return end();
  }
  const ErrorCode code = result.error().code;
  requests.failures = std::min(requests.failures + 1, silent_failures);
  if (requests.failures == silent_failures || (!error_retriable(code) && code != ErrorCode::BROKER_NOT_AVAILABLE))
    complain(
        fmt::format("cannot {} {} on broker {}: {}", action, catalog::metadata_topic, broker, result.error().message));
  const Duration backoff =
      exponential_backoff(requests.failures - 1, std::chrono::milliseconds(20), std::chrono::seconds(1));
  context_.deadlines.add(context_.now().monotonic + backoff, std::move(end));
}

void MetadataLeaders::complain(std::string line) {
  if (repeats_.is_news(context_.now().monotonic, line)) context_.lines.complain(std::move(line));
}

Error metadata_error(int16_t error_code) {
  const auto code = static_cast<ErrorCode>(error_code);
  const std::string_view remedy = code == ErrorCode::TOPIC_AUTHORIZATION_FAILED
                                      ? ". Allow the brokers' principal to read and write that topic"
                                      : "";
  return {code, fmt::format("{}{}", error_name(code), remedy)};
}

}  // namespace castellan::tier
