// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/tcp_channel.h"

#include <boost/asio/dispatch.hpp>
#include <boost/asio/post.hpp>

#include "common/base/address_text.h"
#include "system/net/tcp_channel_core.h"
#include "protocol/wire/header.h"

namespace castellan::net {

namespace asio = boost::asio;

TcpChannel::Core::Core(Reactor& reactor, TcpChannelOptions given) : reactor(reactor), io(reactor.core().io), options(std::move(given)) {
  if (!options.resolve) options.resolve = [this](const std::string& host, TcpChannelOptions::Resolved done) { resolver.resolve(host, std::move(done)); };
}

void TcpChannel::Core::look_up(Peer& peer) {
  if (!peer.outdated || peer.looking_up) return;
  boost::system::error_code not_numeric;
  if (const auto address = asio::ip::make_address(peer.endpoint.host, not_numeric); !not_numeric) {
    peer.outdated = false;
    peer.addresses = {address.to_string()};
    return;
  }
  peer.looking_up = true;
  options.resolve(peer.endpoint.host, [self = shared_from_this(), &peer](Result<std::vector<std::string>> found) {
    peer.looking_up = false;
    if (self->closed) return;
    std::optional<Error> error;
    if (found && found->empty()) found = fail(ErrorCode::NETWORK_EXCEPTION, "the name has no address");
    if (found) {
      peer.outdated = false;
      peer.addresses = std::move(*found);
    } else {
      error = std::move(found.error());  // the addresses known before, if there are any, still count
    }
    for (const LinkPtr& link : std::list(peer.links)) link->on_addresses(error);
  });
}

void TcpChannel::Core::mistrust(const io::Endpoint& to) {
  const auto found = peers.find(to);
  boost::system::error_code not_numeric;
  asio::ip::make_address(to.host, not_numeric);
  if (found == peers.end() || !not_numeric) return;  // there is nothing to look up
  Peer& peer = *found->second;
  peer.addresses.clear();
  peer.outdated = true;
  for (const LinkPtr& link : std::list(peer.links)) link->end({ErrorCode::NETWORK_EXCEPTION, fmt::format("at {} there is another node", address_text(to.host, to.port))});
}

void TcpChannel::Core::finish(CallPtr call, Result<Bytes> answer) {
  options.post([done = std::move(call->done), answer = std::move(answer)]() mutable { done(std::move(answer)); });
}

void TcpChannel::Core::finish_later(CallPtr call, Error error) {
  asio::post(io, [self = shared_from_this(), call = std::move(call), error = std::move(error)]() mutable { self->finish(std::move(call), unexpected(std::move(error))); });
}

void TcpChannel::Core::send(const io::Endpoint& to, CallPtr call) {
  if (closed) return finish_later(std::move(call), {ErrorCode::NETWORK_EXCEPTION, "the node is stopping"});
  call->correlation_id = last_correlation_id = (last_correlation_id + 1) & INT32_MAX;
  auto frame = wire::frame_request(*call->api, call->version, call->correlation_id, options.client_id, call->frame);
  if (!frame) return finish_later(std::move(call), frame.error());
  call->frame = std::move(*frame);
  auto& peer = peers[to];
  if (!peer) {
    peer = std::make_unique<Peer>();
    peer->endpoint = to;
  }
  if (call->fresh) {
    auto link = std::make_shared<Link>(shared_from_this(), *peer);
    peer->links.push_back(link);
    return link->open(std::move(call));
  }
  peer->waiting.push_back(std::move(call));
  pump(*peer);
}

void TcpChannel::Core::pump(Peer& peer) {
  while (!peer.waiting.empty() && !closed) {
    const auto free = std::ranges::find_if(peer.links, [](const LinkPtr& link) { return link->idle(); });
    if (free != peer.links.end() && (*free)->worn_out()) return (*free)->end({ErrorCode::NETWORK_EXCEPTION, "its login runs out"});  // which leads here
    if (free == peer.links.end() && peer.links.size() >= options.connections_max) return;
    auto call = std::move(peer.waiting.front());
    peer.waiting.pop_front();
    if (call->deadline <= Clock::now()) {
      finish_later(std::move(call), {ErrorCode::REQUEST_TIMED_OUT, fmt::format("no connection to {} was free in time", address_text(peer.endpoint.host, peer.endpoint.port))});
      continue;
    }
    if (free != peer.links.end()) {
      (*free)->start(std::move(call));
      continue;
    }
    auto link = std::make_shared<Link>(shared_from_this(), peer);
    peer.links.push_back(link);
    link->open(std::move(call));
  }
}

void TcpChannel::Core::keep_only(const io::Endpoint* to) {
  for (auto& [endpoint, peer] : peers) {
    if (to && endpoint == *to) continue;
    for (auto& call : std::exchange(peer->waiting, {})) finish(std::move(call), fail(ErrorCode::NETWORK_EXCEPTION, "the connection is not wanted any more"));
    for (const auto& link : std::list(peer->links)) link->end({ErrorCode::NETWORK_EXCEPTION, "the connection is not wanted any more"});
  }
}

void TcpChannel::Core::close() {
  closed = true;
  resolver.close();
  keep_only(nullptr);
}

namespace {

CallPtr make_call(int16_t api_key, int16_t api_version, Bytes body, Duration timeout, io::Channel::Callback done) {
  auto call = std::make_unique<Call>();
  call->api = wire::find_api(api_key);
  CHECK(call->api, "no API {}", api_key);
  call->version = api_version;
  call->frame = std::move(body);
  call->deadline = Clock::now() + timeout;
  call->done = std::move(done);
  return call;
}

}  // namespace

TcpChannel::TcpChannel(Reactor& reactor, TcpChannelOptions options) : core_(std::make_shared<Core>(reactor, std::move(options))) {}
TcpChannel::~TcpChannel() { close(); }

void TcpChannel::send(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration timeout, Callback done) {
  auto call = make_call(api_key, api_version, std::move(body), timeout, std::move(done));
  // On the reactor's own thread it is written at once; the answer is posted in any case.
  asio::dispatch(core_->io, [core = core_, to, call = std::move(call)]() mutable { core->send(to, std::move(call)); });
}

void TcpChannel::probe(const io::Endpoint& to, int16_t api_key, int16_t api_version, Bytes body, Duration timeout, Callback done) {
  auto call = make_call(api_key, api_version, std::move(body), timeout, std::move(done));
  call->fresh = true;
  asio::post(core_->io, [core = core_, to, call = std::move(call)]() mutable { core->send(to, std::move(call)); });
}

void TcpChannel::keep_only(const io::Endpoint& to) {
  asio::post(core_->io, [core = core_, to] { core->keep_only(&to); });
}

void TcpChannel::on_connection(std::function<void(const io::Endpoint&)> made) {
  asio::post(core_->io, [core = core_, made = std::move(made)]() mutable { core->on_connection = std::move(made); });
}

void TcpChannel::mistrust(const io::Endpoint& to) {
  asio::post(core_->io, [core = core_, to] { core->mistrust(to); });
}

void TcpChannel::close() { core_->close(); }

}  // namespace castellan::net
