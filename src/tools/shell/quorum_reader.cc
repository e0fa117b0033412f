// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/quorum_reader.h"

#include <thread>

#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "protocol/wire/messages/fetch_snapshot_request.h"
#include "protocol/wire/messages/fetch_snapshot_response.h"
#include "tools/terminal.h"

namespace castellan::cli {

namespace {

class TcpQuorumReader final : public QuorumReader {
 public:
  TcpQuorumReader(client::ClusterOptions options, std::function<bool()> cancelled)
      : options_(std::move(options)), cancelled_(std::move(cancelled)) {}

  Result<Fetched> fetch(Position position, Offset known_high_watermark, std::chrono::milliseconds max_wait) override {
    constexpr int16_t first_version_with_topic_ids = 13;
    Fetched fetched;
    TRY_VOID(with_retries(max_wait, [&](client::Deadline deadline) -> Result<void> {
      wire::FetchRequest request;
      request.max_wait_ms = static_cast<int32_t>(max_wait.count());
      request.max_bytes = max_response_bytes;
      auto& topic = request.topics.emplace_back();
      topic.topic_id = metadata_topic_id.value;
      auto& asked = topic.partitions.emplace_back();
      asked.current_leader_epoch = epoch_.value;
      asked.fetch_offset = position.offset.value;
      // The leader's own epoch ends at the end of the log, so it fits every offset.
      asked.last_fetched_epoch = position.last_epoch.value_or(epoch_).value;
      asked.partition_max_bytes = max_response_bytes;
      asked.high_watermark = known_high_watermark.value;
      wire::FetchResponse response;
      TRY(const Bytes body, connection_->ask_for_records(request, response, first_version_with_topic_ids, deadline));
      TRY(const auto* data, only_partition(response, response.responses));
      TRY_VOID(check_leader(*data, response.node_endpoints));
      fetched = {.batches = to_bytes(data->records.view),
                 .high_watermark = Offset{data->high_watermark},
                 .log_start = Offset{std::max<int64_t>(data->log_start_offset, 0)},
                 .diverges = data->diverging_epoch.epoch >= 0 || data->diverging_epoch.end_offset >= 0};
      if (data->snapshot_id.end_offset >= 0)
        fetched.snapshot = {Offset{data->snapshot_id.end_offset}, Epoch{data->snapshot_id.epoch}};
      return {};
    }));
    return fetched;
  }

  Result<std::optional<SnapshotPiece>> fetch_snapshot(Snapshot snapshot, int64_t position) override {
    std::optional<SnapshotPiece> piece;
    TRY_VOID(with_retries({}, [&](client::Deadline deadline) -> Result<void> {
      wire::FetchSnapshotRequest request;
      request.max_bytes = max_response_bytes;
      auto& topic = request.topics.emplace_back();
      topic.name = metadata_topic_name;
      auto& asked = topic.partitions.emplace_back();
      asked.current_leader_epoch = epoch_.value;
      asked.snapshot_id.end_offset = snapshot.end_offset.value;
      asked.snapshot_id.epoch = snapshot.epoch.value;
      asked.position = position;
      // The snapshots of two controllers may differ in their bytes, so a download does not continue at another one.
      if (position > 0 && epoch_ != download_epoch_) return {};
      download_epoch_ = epoch_;
      wire::FetchSnapshotResponse response;
      TRY(const Bytes body, connection_->ask_for_records(request, response, 0, deadline));
      // Apache Kafka 4.4 fails to encode a response without bytes, such as SNAPSHOT_NOT_FOUND.
      if (response.error_code == static_cast<int16_t>(ErrorCode::UNKNOWN_SERVER_ERROR)) return {};
      TRY(const auto* data, only_partition(response, response.topics));
      if (data->error_code == static_cast<int16_t>(ErrorCode::SNAPSHOT_NOT_FOUND)) return {};
      TRY_VOID(check_leader(*data, response.node_endpoints));
      piece = {to_bytes(data->unaligned_records.view), data->size};
      return {};
    }));
    return piece;
  }

 private:
  static constexpr int32_t max_response_bytes = 1 << 20;

  static bool is_retriable(ErrorCode error) {
    using enum ErrorCode;
    return error == NETWORK_EXCEPTION || error == REQUEST_TIMED_OUT || error == BROKER_NOT_AVAILABLE ||
           error == NOT_LEADER_OR_FOLLOWER || error == FENCED_LEADER_EPOCH || error == UNKNOWN_LEADER_EPOCH ||
           error == NOT_CONTROLLER || error == UNKNOWN_SERVER_ERROR;  // the last one: the ACLs are not loaded yet
  }

  Error refusal(int16_t error_code) const {
    const auto error = static_cast<ErrorCode>(error_code);
    const std::string address = address_text(connection_->to().host, connection_->to().port);
    if (error == ErrorCode::CLUSTER_AUTHORIZATION_FAILED || error == ErrorCode::TOPIC_AUTHORIZATION_FAILED) {
      return {error, fmt::format("{} responds with {}: reading the metadata log needs CLUSTER_ACTION on the cluster",
                                 address, error_name(error))};
    }
    return {error, fmt::format("{} responds with {}", address, error_name(error))};
  }

  template <class Response, class Topics>
  auto only_partition(const Response& response, const Topics& topics) const
      -> Result<decltype(topics.front().partitions.data())> {
    if (response.error_code != 0) return unexpected(refusal(response.error_code));
    if (topics.size() == 1 && topics.front().partitions.size() == 1) return topics.front().partitions.data();
    return unexpected(refusal(static_cast<int16_t>(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)));
  }

  // An error names the leader and its epoch, where the controller knows them.
  template <class Partition, class Endpoints>
  Result<void> check_leader(const Partition& data, const Endpoints& endpoints) {
    if (data.error_code == 0) return {};
    if (data.current_leader.leader_epoch > epoch_.value) {
      epoch_ = Epoch{data.current_leader.leader_epoch};
      has_new_epoch_ = true;
    }
    for (const auto& endpoint : endpoints) {
      if (endpoint.node_id == data.current_leader.leader_id)
        leader_ = io::Endpoint{endpoint.host, static_cast<uint16_t>(endpoint.port)};
    }
    return unexpected(refusal(data.error_code));
  }

  // The leader that was last heard of, once; otherwise the given addresses in turn. The leader's own address may not be
  // reachable from here.
  Result<void> connect(client::Deadline deadline) {
    const auto leader = std::exchange(leader_, std::nullopt);
    const io::Endpoint to = leader ? *leader : options_.bootstrap[next_address_++ % options_.bootstrap.size()];
    auto opened = client::Connection::open(to, options_.client_id, deadline, options_.make_transport);
    if (!opened) {
      const bool is_unknown_name = opened.error().code == ErrorCode::INVALID_CONFIG;
      if (is_unknown_name && (leader || was_connected_ || ++unknown_names_ < options_.bootstrap.size()))
        return fail(ErrorCode::NETWORK_EXCEPTION, "{}", opened.error().message);
      return unexpected(opened.error());
    }
    if (!(*opened)->has_api(wire::FetchSnapshotRequest::info().key)) {
      return fail(ErrorCode::MISMATCHED_ENDPOINT_TYPE,
                  "{} is a broker's listener: give the address of a listener in controller.listener.names",
                  address_text(to.host, to.port));
    }
    connection_ = std::move(*opened);
    was_connected_ = true;
    return {};
  }

  Result<void> with_retries(Duration max_wait, const std::function<Result<void>(client::Deadline)>& attempt) {
    constexpr std::chrono::milliseconds backoff{20};
    const auto end = client::Deadline::in(options_.timeout + max_wait);
    // Short at first, so that a silent leader is left soon after the quorum has replaced it.
    Duration timeout = std::chrono::seconds(2);
    while (true) {
      const auto deadline =
          client::Deadline::in(std::min<Duration>(std::min(timeout, options_.one_attempt) + max_wait, end.left()));
      Result<void> result = connection_ ? Result<void>() : connect(deadline);
      if (result) result = attempt(deadline);
      if (result) break;
      const Error& error = result.error();
      // The same controller may be the leader of the new epoch.
      if (std::exchange(has_new_epoch_, false) && error.code == ErrorCode::FENCED_LEADER_EPOCH) continue;
      connection_.reset();
      if (!is_retriable(error.code) || cancelled_()) return result;
      if (end.left() <= backoff)
        return fail(ErrorCode::REQUEST_TIMED_OUT, "timed out; the last attempt: {}", error.message);
      if (error.code == ErrorCode::REQUEST_TIMED_OUT) timeout *= 2;
      options_.waiting(error, end);
      std::this_thread::sleep_for(backoff);
    }
    leader_.reset();
    clear_progress();
    return {};
  }

  client::ClusterOptions options_;
  std::function<bool()> cancelled_;
  std::unique_ptr<client::Connection> connection_;
  std::optional<io::Endpoint> leader_;
  size_t next_address_ = 0;
  size_t unknown_names_ = 0;
  bool was_connected_ = false;
  Epoch epoch_{0};
  Epoch download_epoch_{0};
  bool has_new_epoch_ = false;
};

}  // namespace

std::unique_ptr<QuorumReader> make_quorum_reader(client::ClusterOptions options, std::function<bool()> cancelled) {
  return std::make_unique<TcpQuorumReader>(std::move(options), std::move(cancelled));
}

}  // namespace castellan::cli
