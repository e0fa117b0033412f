// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Inside TcpChannel: its peers, what is asked of them, and the connections (links) to them. All of it lives on the reactor's thread.

#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <list>
#include <map>

#include "common/base/address_text.h"
#include "system/net/async_dialer.h"
#include "system/net/buffer.h"
#include "system/net/distance.h"
#include "system/net/reactor_core.h"
#include "system/net/resolver.h"
#include "system/net/tcp_channel.h"
#include "system/io/transport.h"
#include "protocol/wire/api.h"

namespace castellan::net {

using Clock = std::chrono::steady_clock;

struct Call {
  const wire::ApiInfo* api = nullptr;
  int16_t version = 0;
  int32_t correlation_id = 0;
  Bytes frame;
  Clock::time_point deadline;
  io::Channel::Callback done;
  bool fresh = false;
};
using CallPtr = std::unique_ptr<Call>;

class Link;
using LinkPtr = std::shared_ptr<Link>;

// What is known of one endpoint.
struct Peer {
  io::Endpoint endpoint;
  std::vector<std::string> addresses;  // as last looked up; empty: not yet
  // The next connection starts at the address of the last one, or behind it if that address did not respond.
  std::string last_address;
  bool last_address_failed = false;
  bool outdated = true;     // a connection has ended since, or was not made: the node may have moved
  bool looking_up = false;
  Distance distance;
  std::list<LinkPtr> links;
  std::deque<CallPtr> waiting;
  bool lost_connection = false;  // one has ended since the last success: the next attempt tells whether the node is gone
  int rebuffs = 0;               // connections that it has ended before any answer but its versions, since the last such answer
  Clock::time_point quiet_until;  // the log has been told of it
};

struct TcpChannel::Core : std::enable_shared_from_this<TcpChannel::Core> {
  Core(Reactor& reactor, TcpChannelOptions options);

  void send(const io::Endpoint& to, CallPtr call);
  void pump(Peer& peer);
  void finish(CallPtr call, Result<Bytes> answer);
  // For what fails within send, whose caller does not expect to be called back before it returns.
  void finish_later(CallPtr call, Error error);
  void close();
  void keep_only(const io::Endpoint* to);
  // Starts to look its name up where that is outdated; its links are told what comes of it.
  void look_up(Peer& peer);
  void mistrust(const io::Endpoint& to);

  Reactor& reactor;
  boost::asio::io_context& io;
  TcpChannelOptions options;
  Resolver resolver{reactor};
  std::map<io::Endpoint, std::unique_ptr<Peer>> peers;
  std::function<void(const io::Endpoint&)> on_connection;
  int32_t last_correlation_id = 0;
  bool closed = false;
};

// One connection. Held by its peer and by its pending operations.
class Link : public std::enable_shared_from_this<Link> {
 public:
  Link(std::shared_ptr<TcpChannel::Core> channel, Peer& peer) : channel_(std::move(channel)), peer_(peer), socket_(channel_->io), timer_(channel_->io) {}

  bool idle() const { return state_ == State::idle; }
  // Its login is about to run out. A new connection takes its place, which is as good as logging in again.
  bool worn_out() const { return idle() && transport_->session_is_old(); }
  // Connects, and then sends `call`.
  void open(CallPtr call);
  // Connects to see whether the node is there; `call` has failed already and learns what is found.
  void check(CallPtr call);
  void start(CallPtr call);
  void end(const Error& error);
  // The peer's addresses were looked up, in vain if there is an error.
  void on_addresses(const std::optional<Error>& error);

 private:
  enum class State { connecting, checking, idle, busy, closed };

  void connect();
  bool leads_to_known_address() const;
  void end_moved();
  void on_dialed(const Result<int>& socket);
  void connected();
  void remember_address(bool failed);
  void greet();
  void greeted(io::Transport::Outcome outcome);
  // Says now and then why the node does not talk to us: those who ask it only try again.
  void warn(const std::string& why);
  void note_rebuff();
  void close_socket();
  void ready();
  void wait(io::Transport::Outcome wanted, void (Link::*then)());
  enum class Failure { other, refused, timed_out };
  void connect_failed(const std::string& why, Failure failure);
  void arm(Clock::time_point due);
  void wait_for_timer();
  void on_time();
  void write();
  void write_on();
  void read();
  void take();
  void on_read(size_t bytes);
  void on_response();
  void on_end(const std::string& why);
  std::string name() const { return address_text(peer_.endpoint.host, peer_.endpoint.port); }

  std::shared_ptr<TcpChannel::Core> channel_;
  Peer& peer_;  // lives as long as the channel
  boost::asio::ip::tcp::socket socket_;
  boost::asio::steady_timer timer_;
  Clock::time_point due_ = Clock::time_point::max();  // when on_time is called
  bool waiting_ = false;                              // for the timer, which may ring before due_
  State state_ = State::connecting;
  bool suspicious_ = false;  // connecting after another connection has ended
  bool awaits_address_ = false;
  bool aside_ = false;  // a greeter has its transport
  bool has_responded_ = false;
  bool served_ = false;
  bool watched_ = false;  // TcpChannelOptions::watched
  Clock::time_point connecting_since_;
  std::shared_ptr<AsyncDialer> dialer_;  // until connected
  std::string address_;  // once connected
  CallPtr call_;
  std::unique_ptr<io::Transport> transport_;  // once connected
  Bytes out_;             // on its way while writing_
  size_t written_ = 0;
  bool writing_ = false;
  bool overdue_ = false;  // the time is over, but something has come
  Buffer in_;   // the beginning of a response, or a small one
  Bytes body_;  // The rest of a large response is read into it.
  size_t body_missing_ = 0;
};

}  // namespace castellan::net
