// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/connections.h"

#include "protocol/wire/api.h"

namespace castellan::sim::cluster {

class Connections::Connection final : public std::enable_shared_from_this<Connection>, private io::RequestOrder {
 public:
  Connection(Connections& owner, uint64_t number)
      : number(number), owner_(owner), queue_(owner.environment_.plan.pipeline_depth) {}

  void receive(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
    if (!queue_.empty()) owner_.environment_.coverage.count(Feature::pipelined_requests);
    received_.emplace_back(std::move(request), std::move(reply));
    serve();
  }
  void release(io::Ticket ticket) {
    queue_.release(ticket);
    if (queue_.is_open()) on_completed();
  }
  void on_response(io::Ticket ticket, Result<Bytes> response) {
    queue_[ticket].response = std::move(response);
    queue_.complete(ticket);
    if (queue_.ready() == 0) return;
    for (; queue_.ready() > 0; queue_.pop(1)) {
      Exchange& oldest = queue_[queue_.first()];
      oldest.reply(std::move(oldest.response));
    }
    on_completed();
  }

  const uint64_t number;
  std::shared_ptr<void> handler_state;

 private:
  struct Exchange {
    quorum::MetadataNode::Reply reply;
    Result<Bytes> response;
  };

  bool has_request() override {
    if (owner_.closed_ || !has_input()) return false;
    const quorum::MetadataRequest& next = received_.front().first;
    return queue_.admits(next.api_key, next.body.size());
  }
  bool has_input() const override { return !received_.empty(); }
  void hand_over() override;
  void wait_for_input() override {}
  bool should_yield() override { return owner_.environment_.random.chance(0.1); }
  void serve_deferred() override {
    owner_.loop_.defer([self = shared_from_this()] { self->serve(); });
  }
  void serve_posted() override {
    owner_.loop_.post([self = shared_from_this()] { self->serve(); });
  }

  Connections& owner_;
  std::deque<std::pair<quorum::MetadataRequest, quorum::MetadataNode::Reply>> received_;
  io::RequestQueue<Exchange> queue_;
};

class Connections::Request final : public broker::Request {
 public:
  Request(Connections& owner, ConnectionPtr connection, io::Ticket ticket, quorum::MetadataRequest request)
      : owner_(owner), connection_(std::move(connection)), ticket_(ticket), body_(std::move(request.body)) {
    start_.api = wire::find_api(request.api_key);
    start_.version = request.api_version;
    start_.client_id = request.client_id;
    if (start_.api->key == wire::ApiKey::PRODUCE)
      produce_ = owner_.produces_.insert(owner_.produces_.end(), owner_.environment_.schedule.now());
    owner_.produce_count_ += produce_ ? 1 : 0;
    if (start_.api->key == wire::ApiKey::FETCH) owner_.fetches_.push_back(this);
  }
  ~Request() override {
    if (ticket_) finish(fail(ErrorCode::NETWORK_EXCEPTION, "the request was dropped without a response"));
  }

  const wire::RequestStart& start() const override { return start_; }
  std::span<uint8_t> body() override { return body_; }
  const std::string& listener() const override { return listener_; }
  const std::string& client_host() const override { return host_; }
  const std::string& principal() const override { return principal_; }
  uint64_t connection() const override { return connection_->number; }
  void release(Frame frame) override {
    if (!ticket_ || owner_.closed_) return;
    if (frame == Frame::freed) std::ranges::fill(body_, 0xdd);  // The server frees the frame.
    connection_->release(*ticket_);
  }
  std::shared_ptr<void>* connection_state() override { return &connection_->handler_state; }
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
    CHECK(ticket_.has_value(), "{} got two responses", start_.api->name);
    const io::Ticket ticket = *std::exchange(ticket_, std::nullopt);
    if (produce_) owner_.produces_.erase(*produce_);
    owner_.fetches_.remove(this);
    if (owner_.closed_) return;
    ++owner_.responding_;
    connection_->on_response(ticket, std::move(response));
    --owner_.responding_;
  }

  Connections& owner_;
  ConnectionPtr connection_;
  std::optional<io::Ticket> ticket_;  // until the response
  wire::RequestStart start_;
  Bytes body_;
  std::optional<std::list<MonotonicTime>::iterator> produce_;
  std::string listener_ = "PLAINTEXT";
  std::string host_ = "127.0.0.1";
  std::string principal_ = "User:ANONYMOUS";
};

void Connections::receive(quorum::MetadataRequest request, quorum::MetadataNode::Reply reply) {
  ConnectionPtr own;
  ConnectionPtr& connection = request.client_id.empty() ? own : by_client_id_[request.client_id];
  if (!connection) connection = std::make_shared<Connection>(*this, ++last_number_);
  connection->receive(std::move(request), std::move(reply));
}

void Connections::Connection::hand_over() {
  if (owner_.responding_ > 0)
    owner_.environment_.report.violate("no re-entry", "a request is handled inside the code that sends a response");
  auto [request, reply] = std::move(received_.front());
  received_.pop_front();
  if (!queue_.empty()) owner_.environment_.coverage.count(Feature::overlapping_requests);
  const io::Ticket ticket = queue_.push(request.api_key, request.body.size(), {.reply = std::move(reply)});
  owner_.handle_(std::make_shared<Request>(owner_, shared_from_this(), ticket, std::move(request)), owner_.placement_);
}

std::vector<wire::FetchRequest> Connections::open_fetches(int16_t version) const {
  std::vector<wire::FetchRequest> decoded;
  for (Request* request : fetches_) {
    if (request->version() == version)
      decoded.push_back(wire::decode_exactly<wire::FetchRequest>(version, request->body()).value());
  }
  return decoded;
}

std::optional<MonotonicTime> Connections::oldest_produce() const {
  return produces_.empty() ? std::nullopt : std::optional(produces_.front());
}

}  // namespace castellan::sim::cluster
