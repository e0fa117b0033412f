// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/http_connection.h"

#include <sys/socket.h>

#include <boost/asio/post.hpp>

#include "common/base/words.h"
#include "system/net/handshake_pool.h"

namespace castellan::net {
namespace {

// A login proxy passes its session cookies on, and each can have 4 KiB.
constexpr uint32_t max_http_head_bytes = 32 << 10;
constexpr uint32_t max_http_body_bytes = 8 << 10;
// The parser's limits do not cover chunk extensions and trailers.
constexpr size_t max_http_request_bytes = 64 << 10;
constexpr uint8_t tls_handshake_record = 0x16;

std::string head_of(const HttpAnswer& response, size_t body_bytes, bool keeps_alive) {
  namespace http = boost::beast::http;
  std::string head = fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nCache-Control: no-store\r\nContent-Length: {}\r\n", response.status,
      std::string(http::obsolete_reason(http::int_to_status(response.status))), response.content_type, body_bytes);
  for (const auto& [name, value] : response.headers) head += fmt::format("{}: {}\r\n", name, value);
  return head + (keeps_alive ? "\r\n" : "Connection: close\r\n\r\n");
}

struct RequestTarget {
  std::string path, query, host;
};

// A proxy can send a whole URL, whose host then counts instead of the Host header (RFC 9112, section 3.2.2).
RequestTarget target_of(std::string_view text, std::string_view host) {
  const std::string scheme = words::lower_case(text.substr(0, text.find("://")));
  if (text.contains("://") && (scheme == "http" || scheme == "https")) {
    text.remove_prefix(scheme.size() + 3);
    host = text.substr(0, text.find_first_of("/?"));
    text.remove_prefix(host.size());
  }
  const auto parts = words::split(text, '?', 2);
  return {.path = std::string(parts[0].empty() ? "/" : parts[0]),
          .query = std::string(parts.size() > 1 ? parts[1] : ""),
          .host = std::string(host)};
}

// HAProxy checks health with OPTIONS, so it gets the status of a GET.
HttpAnswer options_response(HttpAnswer of_get) {
  of_get.body.clear();
  of_get.shared_body.reset();
  return of_get;
}

}  // namespace

HttpConnection::HttpConnection(std::shared_ptr<HttpListener::Core> listener, boost::asio::ip::tcp::socket socket,
                               const std::string& remote_address)
    : listener_(std::move(listener)),
      socket_(std::move(socket)),
      timeout_(socket_.get_executor()),
      remote_address_(remote_address) {}

void HttpConnection::start() {
  place_ = listener_->connections.insert(listener_->connections.end(), shared_from_this());
  boost::system::error_code error;
  if (socket_.non_blocking(true, error)) return close();
  restart_timeout();
  choose_transport();
}

void HttpConnection::close() {
  if (std::exchange(is_closed_, true)) return;
  const auto self = shared_from_this();
  listener_->connections.erase(place_);
  timeout_.cancel();
  body_.reset();
  if (is_in_pool_ && !listener_->options.handshake_pool->withdraw(this)) return;
  boost::system::error_code error;
  std::ignore = socket_.close(error);
}

void HttpConnection::wait(io::Transport::Outcome outcome, Step next) {
  using enum io::Transport::Outcome;
  if (outcome != wants_read && outcome != wants_write) return close();
  const auto direction =
      outcome == wants_read ? boost::asio::socket_base::wait_read : boost::asio::socket_base::wait_write;
  socket_.async_wait(direction, [self = shared_from_this(), next](const boost::system::error_code& error) {
    if (error) self->close();
    else if (!self->is_closed_) (*self.*next)();
  });
}

void HttpConnection::restart_timeout() {
  timeout_.expires_after(listener_->options.patience);
  timeout_.async_wait([self = shared_from_this()](const boost::system::error_code& cancelled) {
    if (!cancelled && self->timeout_.expiry() <= std::chrono::steady_clock::now()) self->close();
  });
}

void HttpConnection::choose_transport() {
  uint8_t first = 0;
  const ssize_t got = ::recv(socket_.native_handle(), &first, 1, MSG_PEEK);
  if (got < 0 && (errno == EAGAIN || errno == EINTR))
    return wait(io::Transport::Outcome::wants_read, &HttpConnection::choose_transport);
  if (got <= 0) return close();
  has_tls_ = first == tls_handshake_record && listener_->options.make_tls_transport;
  if (has_tls_) {
    transport_ = listener_->options.make_tls_transport(socket_.native_handle());
    return shake_hands();
  }
  transport_ = std::make_unique<io::PlainTransport>(socket_.native_handle());
  begin_request();
}

void HttpConnection::shake_hands() {
  using enum io::Transport::Outcome;
  const auto outcome = std::make_shared<io::Transport::Outcome>();
  auto then = [self = shared_from_this(), outcome] {
    self->is_in_pool_ = false;
    if (self->is_closed_) return;  // the destructor closes the socket
    if (*outcome == moved) return self->begin_request();
    if (*outcome == failed)
      self->listener_->complain(fmt::format("refused {}: {}", self->remote_address_, self->transport_->error()));
    self->wait(*outcome, &HttpConnection::shake_hands);
  };
  is_in_pool_ = true;
  listener_->options.handshake_pool->run(
      listener_->reactor, this, [this, outcome] { *outcome = transport_->handshake().outcome; }, std::move(then),
      std::exchange(has_begun_handshake_, true));
}

void HttpConnection::begin_request() {
  parser_.emplace();
  parser_->header_limit(max_http_head_bytes);
  parser_->body_limit(max_http_body_bytes);
  request_bytes_ = input_.size();
  restart_timeout();
  read();
}

void HttpConnection::read() {
  std::array<uint8_t, 16 << 10> buffer{};
  while (!parse()) {
    const auto step = transport_->read(buffer);
    if (step.outcome != io::Transport::Outcome::moved) return wait(step.outcome, &HttpConnection::read);
    input_.append(buffer.begin(), buffer.begin() + static_cast<ptrdiff_t>(step.bytes));
    request_bytes_ += step.bytes;
  }
}

bool HttpConnection::parse() {
  namespace http = boost::beast::http;
  boost::system::error_code error;
  for (size_t parsed = 1; parsed > 0 && !error && !input_.empty() && !parser_->is_done(); input_.erase(0, parsed))
    parsed = parser_->put(boost::asio::buffer(input_), error);
  const bool needs_more = error ? error == http::error::need_more : !parser_->is_done();
  if (needs_more && request_bytes_ <= max_http_request_bytes) return false;
  if (error == http::error::header_limit)
    reject(431, fmt::format("the request's headers exceed {} bytes\n", max_http_head_bytes));
  else if (error == http::error::body_limit || needs_more) reject(413, "the request is too large\n");
  else if (error) reject(400, "this is not an HTTP request that can be read\n");
  else handle();
  return true;
}

void HttpConnection::handle() {
  namespace http = boost::beast::http;
  auto message = parser_->release();
  const bool is_head = message.method() == http::verb::head;
  const bool is_post = message.method() == http::verb::post;
  const bool is_options = message.method() == http::verb::options;
  if (!is_head && !is_post && !is_options && message.method() != http::verb::get)
    return reject(405, "GET, HEAD, OPTIONS and POST are served here\n");
  if (!is_post && !message.body().empty()) return reject(413, "only POST can have a body\n");
  RequestTarget target = target_of(message.target(), message[http::field::host]);
  const HttpRequest request{.is_post = is_post,
                            .path = std::move(target.path),
                            .query = std::move(target.query),
                            .body = std::move(message.body()),
                            .host = std::move(target.host),
                            .requested_with = std::string(message["X-Requested-With"]),
                            .authorization = std::string(message[http::field::authorization]),
                            .cookies = std::string(message[http::field::cookie]),
                            .remote_address = remote_address_,
                            .is_from_loopback = remote_address_ == "::1" || remote_address_.starts_with("127."),
                            .has_tls = has_tls_};
  listener_->connections.splice(listener_->connections.end(), listener_->connections, place_);
  restart_timeout();
  listener_->handler(request, [weak = weak_from_this(), is_head, is_options, keeps_alive = message.keep_alive(),
                               closes_by_default = message.version() < 11, number = ++requests_](HttpAnswer response) {
    const auto self = weak.lock();
    if (!self || self->is_closed_ || self->responses_ >= number) return;
    self->responses_ = number;
    if (keeps_alive && closes_by_default) response.headers.emplace_back("Connection", "keep-alive");
    self->send(is_options ? options_response(std::move(response)) : std::move(response), is_head, keeps_alive);
  });
}

void HttpConnection::reject(int status, std::string text) {
  send({.status = status, .body = std::move(text)}, false, false);
}

void HttpConnection::send(HttpAnswer response, bool is_head, bool keeps_alive) {
  body_ = response.shared_body ? response.shared_body : std::make_shared<const std::string>(std::move(response.body));
  head_ = head_of(response, body_->size(), keeps_alive);
  if (is_head) body_ = std::make_shared<const std::string>();
  sent_ = 0;
  keeps_alive_ = keeps_alive;
  last_write_ = std::chrono::steady_clock::now();
  restart_timeout();
  write();
  if (body_) listener_->limit_unsent_bytes(*this);
}

// Writes one piece in each turn, because the quorum shares this thread.
void HttpConnection::write() {
  using enum io::Transport::Outcome;
  constexpr size_t max_piece_bytes = 256 << 10;
  const size_t of_head = std::min(sent_, head_.size());
  const size_t of_body = sent_ - of_head;
  const std::array pieces{
      iovec{head_.data() + of_head, head_.size() - of_head},
      iovec{const_cast<char*>(body_->data()) + of_body, std::min(body_->size() - of_body, max_piece_bytes)}};
  const auto step = transport_->write(pieces, false);
  if (step.outcome != moved) return wait(step.outcome, &HttpConnection::write);
  sent_ += step.bytes;
  last_write_ = std::chrono::steady_clock::now();
  if (sent_ < head_.size() + body_->size()) return wait(wants_write, &HttpConnection::write);
  body_.reset();
  if (keeps_alive_) {
    return boost::asio::post(socket_.get_executor(), [self = shared_from_this()] {
      if (!self->is_closed_) self->begin_request();
    });
  }
  transport_->say_goodbye();
  ::shutdown(socket_.native_handle(), SHUT_WR);
  discard_input();
}

// Closing with unread input would reset the connection, and the client could lose the response.
void HttpConnection::discard_input() {
  std::array<uint8_t, 16 << 10> buffer{};
  const auto outcome = io::PlainTransport(socket_.native_handle()).read(buffer).outcome;
  wait(outcome == io::Transport::Outcome::moved ? io::Transport::Outcome::wants_read : outcome,
       &HttpConnection::discard_input);
}

}  // namespace castellan::net
