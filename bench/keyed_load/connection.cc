// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "connection.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cstring>

namespace castellan::keyed_load {
namespace {

constexpr std::string_view client_id = "bench-keyed";
constexpr size_t length_size = 4;
constexpr size_t max_response_size = 128 << 20;

}  // namespace

int16_t version_of(wire::ApiKey key) {
  const wire::ApiInfo& api = *wire::find_api(key);
  return static_cast<int16_t>(api.valid.last - (api.latest_unstable ? 1 : 0));
}

Poller::Poller() : epoll_(::epoll_create1(0)) {
  if (epoll_ < 0) exit_with("epoll_create1 failed: {}", std::strerror(errno));
}

Poller::~Poller() { ::close(epoll_); }

void Poller::wait(TimePoint deadline) const {
  const int64_t nanoseconds = std::max<int64_t>(std::chrono::nanoseconds(deadline - Clock::now()).count(), 0);
  const timespec timeout{.tv_sec = nanoseconds / 1'000'000'000, .tv_nsec = nanoseconds % 1'000'000'000};
  std::array<epoll_event, 64> events{};
  const int count = ::epoll_pwait2(epoll_, events.data(), events.size(), &timeout, nullptr);
  if (count < 0 && errno != EINTR) exit_with("epoll_pwait2 failed: {}. It needs Linux 5.11", std::strerror(errno));
  for (const epoll_event& event : std::span(events).first(static_cast<size_t>(std::max(count, 0)))) {
    auto& connection = *static_cast<Connection*>(event.data.ptr);
    if (event.events & EPOLLOUT) connection.send_backlog();
    if (event.events & (EPOLLIN | EPOLLERR | EPOLLHUP)) connection.receive();
  }
}

Connection::Connection(const Poller& poller, uint16_t port, wire::ApiKey key, Handler handler)
    : poller_(poller),
      port_(port),
      api_(*wire::find_api(key)),
      version_(version_of(key)),
      handler_(std::move(handler)),
      socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
  const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  if (socket_ < 0 || ::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    exit_with("cannot connect to 127.0.0.1:{}: {}. Check that a broker listens there", port, std::strerror(errno));
  const int on = 1;
  ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  watch(EPOLL_CTL_ADD);
}

Connection::~Connection() { ::close(socket_); }

void Connection::watch(int operation) {
  epoll_event event{.events = backlog_.empty() ? EPOLLIN : EPOLLIN | EPOLLOUT, .data = {.ptr = this}};
  if (::epoll_ctl(poller_.epoll_, operation, socket_, &event) != 0)
    exit_with("epoll_ctl failed for the connection to port {}: {}", port_, std::strerror(errno));
}

// The header is written here, so that all requests reuse one buffer.
void Connection::send_message(const wire::MessageInfo& info, const void* message) {
  writer_.clear();
  writer_.put<int32_t>(0);
  writer_.put(static_cast<int16_t>(api_.key));
  writer_.put(version_);
  writer_.put(requests_++);
  writer_.put(static_cast<int16_t>(client_id.size()));
  writer_.put_text(client_id);
  writer_.put_varint(0);  // The header has no tagged fields.
  value_or_exit(wire::encode_message(info, message, version_, writer_), "encode a request");
  writer_.patch_int32(0, writer_.size() - length_size);

  const bool had_backlog = !backlog_.empty();
  const BytesView rest = writer_.written().subspan(had_backlog ? 0 : send_some(writer_.written()));
  backlog_.insert(backlog_.end(), rest.begin(), rest.end());
  if (!had_backlog && !backlog_.empty()) watch(EPOLL_CTL_MOD);
}

size_t Connection::send_some(BytesView bytes) const {
  const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (sent < 0 && errno != EAGAIN)
    exit_with("cannot send {} to port {}: {}. See the broker's log", api_.name, port_, std::strerror(errno));
  return static_cast<size_t>(std::max<ssize_t>(sent, 0));
}

void Connection::send_backlog() {
  backlog_.erase(backlog_.begin(), backlog_.begin() + static_cast<ptrdiff_t>(send_some(backlog_)));
  if (backlog_.empty()) watch(EPOLL_CTL_MOD);
}

void Connection::receive() {
  if (input_size_ == input_.size()) input_.resize(2 * input_.size());
  const ssize_t received = ::recv(socket_, input_.data() + input_size_, input_.size() - input_size_, MSG_DONTWAIT);
  if (received < 0 && errno == EAGAIN) return;
  if (received <= 0) {
    exit_with("the connection to port {} for {} version {} has ended: {}. See the broker's log", port_, api_.name,
              version_, received == 0 ? "the broker closed it" : std::strerror(errno));
  }
  BytesView rest = BytesView(input_).first(input_size_ + static_cast<size_t>(received));
  while (rest.size() >= length_size) {
    const size_t size = load_big_endian<uint32_t>(rest.data());
    if (size > max_response_size)
      exit_with("port {} announces a response of {} bytes. Use a PLAINTEXT listener", port_, size);
    if (rest.size() < length_size + size) break;
    handle(rest.subspan(length_size, size));
    rest = rest.subspan(length_size + size);
  }
  if (rest.data() != input_.data()) std::memmove(input_.data(), rest.data(), rest.size());
  input_size_ = rest.size();
}

void Connection::handle(BytesView frame) {
  wire::Reader reader(frame);
  const int32_t id = value_or_exit(wire::read_response_header(api_, version_, reader), "read a response header");
  if (in_flight() == 0 || id != responses_)
    exit_with("port {} sent the correlation id {} out of turn, after {} responses", port_, id, responses_);
  ++responses_;
  handler_(reader);
}

}  // namespace castellan::keyed_load
