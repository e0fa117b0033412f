// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/connections.h"

#include "common/base/planted_fault.h"
#include "protocol/wire/api.h"

namespace castellan::sim::cluster {

class Connections::Request final : public broker::Request {
 public:
  Request(Connections& owner, ConnectionPtr connection, quorum::MetadataRequest request,
          quorum::MetadataNode::Reply reply)
      : owner_(owner), connection_(std::move(connection)), body_(std::move(request.body)), reply_(std::move(reply)) {
    start_.api = wire::find_api(request.api_key);
    start_.version = request.api_version;
    start_.client_id = request.client_id;
    if (start_.api->key == wire::ApiKey::PRODUCE)
      produce_ = owner_.produces_.insert(owner_.produces_.end(), owner_.environment_.schedule.now());
  }
  ~Request() override {
    if (reply_) finish(fail(ErrorCode::NETWORK_EXCEPTION, "the request was dropped without a response"));
  }

  const wire::RequestStart& start() const override { return start_; }
  std::span<uint8_t> body() override { return body_; }
  const std::string& listener() const override { return listener_; }
  const std::string& client_host() const override { return host_; }
  const std::string& principal() const override { return principal_; }
  uint64_t connection() const override { return connection_->number; }
  void send(wire::OutputChain frame) override {
    const Bytes bytes = frame.to_bytes();
    wire::Reader reader(BytesView(bytes).subspan(4));
    CHECK(wire::read_response_header(*start_.api, start_.version, reader).has_value());
    finish(Bytes(bytes.end() - static_cast<ptrdiff_t>(reader.remaining()), bytes.end()));
  }
  void send_nothing() override { finish(Bytes{}); }
  void close(const std::string& reason) override { finish(fail(ErrorCode::NETWORK_EXCEPTION, "{}", reason)); }

 private:
  void finish(Result<Bytes> response) {
    CHECK(reply_ != nullptr, "{} got two responses", start_.api->name);
    const auto reply = std::exchange(reply_, nullptr);
    if (produce_) owner_.produces_.erase(*produce_);
    if (owner_.closed_) return;
    reply(std::move(response));
    owner_.on_response(connection_);
  }

  Connections& owner_;
  ConnectionPtr connection_;
  wire::RequestStart start_;
  Bytes body_;
  quorum::MetadataNode::Reply reply_;
  std::optional<std::list<MonotonicTime>::iterator> produce_;
  std::string listener_ = "PLAINTEXT";
  std::string host_ = "127.0.0.1";
  std::string principal_ = "User:ANONYMOUS";
};

void Connections::receive(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  ConnectionPtr own;
  ConnectionPtr& connection = request.client_id.empty() ? own : by_client_id_[request.client_id];
  if (!connection) connection = std::make_shared<Connection>(Connection{.number = ++last_number_});
  if (connection->working) environment_.coverage.count(Feature::pipelined_requests);
  connection->received.emplace_back(std::move(request), std::move(reply));
  serve(connection);
}

void Connections::serve(const ConnectionPtr& connection) {
  if (std::exchange(connection->serving, true)) return;
  while (!closed_ && !connection->working && !connection->received.empty()) {
    auto [request, reply] = std::move(connection->received.front());
    connection->received.pop_front();
    connection->working = true;
    handle_(std::make_shared<Request>(*this, connection, std::move(request), std::move(reply)));
  }
  connection->serving = false;
}

void Connections::on_response(const ConnectionPtr& connection) {
  connection->working = false;
  if (connection->received.empty() || connection->serving) return;
  if (planted(Fault::completion_reenters)) return serve(connection);
  loop_.defer([this, connection] { serve(connection); });
}

std::optional<MonotonicTime> Connections::oldest_produce() const {
  return produces_.empty() ? std::nullopt : std::optional(produces_.front());
}

}  // namespace castellan::sim::cluster
