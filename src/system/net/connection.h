// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One accepted connection: reads frames, hands them to the sink, and writes the responses in order (system/io/request_queue.h).
//
//   greeting --the transport's handshake is over--> reading, where it hands over requests and writes responses
//     reading --all is written, and a request muted its connection--> muted --time over--> reading
//     reading --a frame has begun, and the group has no memory for it--> queued --its turn--> reading
//     reading --the node has no memory for the request--> muted --its turn--> reading
//     reading --a frame that is the authenticator's--> logging_in --its answer--> reading
//     reading --all is written, and another reactor is chosen--> moving --> reading
//     any of them --close, end of stream, bad frame--> closed
//     any of them --linger--> lingering: what was answered gets through, nothing more is served, until the client closes
//
// While the queue admits nothing or a write is blocked, nothing is read: the client's window fills and it waits. connection_hangup.cc notices
// if it goes away meanwhile. Whatever is unusual about the input, such as its end or a login, waits for an empty queue.
//
// It starts on its listener's reactor, and may move to another between two requests (connection_move.cc). All functions belong to the
// thread of its present reactor, unless they say otherwise.
//
// Internal to net/. Owned by shared pointers: its listener's list, its pending operations, its request.

#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <list>

#include "protocol/wire/request_cost.h"
#include "system/io/reactor_balancer.h"
#include "system/io/request_order.h"
#include "system/net/frame_buffer.h"
#include "system/net/listener_core.h"
#include "system/net/receive_buffer.h"
#include "system/net/send_queue.h"

namespace castellan::net {

class Connection final : public std::enable_shared_from_this<Connection>, private io::RequestOrder {
 public:
  Connection(std::shared_ptr<Listener::Core> listener, boost::asio::ip::tcp::socket socket, std::unique_ptr<io::Transport> transport, ConnectionInfo info);
  ~Connection() override;

  void start();
  void release(io::Ticket ticket);
  void end_request(io::Ticket ticket, Request::Ending ending);
  // `reason` empty: nothing to log (the client's own doing).
  void close(const std::string& reason);
  // Ends the stream to the client once the answer on its way is out, and reads off what it still sends: a close with unread bytes
  // would be a reset, which takes answers with it. The owner closes it when the client does not.
  void linger();
  // The client has reset the connection, or has closed at least its sending side.
  void on_hangup(bool is_reset);
  // The memory that it has waited for is its own now. Any thread.
  void on_memory(size_t bytes);

  // Counts a request that has exceeded a limit, and logs that once a minute for each client. Any thread.
  void report_limit(const wire::ApiInfo* api, std::string_view limit, std::string_view message) const;

  // Any thread.
  Reactor& reactor() const { return *reactor_.load(std::memory_order_acquire); }
  bool is_on_listener_reactor() const { return &reactor() == &listener_->reactor; }
  // From the listener's reactor: runs `task` at once if the connection is there too, else later on its own.
  void dispatch(std::function<void(Connection&)> task);

  size_t reactor_index() const { return placement_.reactor; }
  const ConnectionInfo& info() const { return info_; }
  // It waits for its client; or it is muted, and its client has gone.
  bool may_be_idle();
  ListenerMetrics* metrics() const { return listener_->metrics.get(); }  // may be null
  MonotonicTime last_active() const { return last_active_; }
  MonotonicTime now() const { return listener_->now(); }

  std::shared_ptr<void> handler_state;
  std::atomic<bool> is_closed = false;  // for any thread

 private:
  friend struct Listener::Core;
  friend class ListenerGroup;
  enum class State { greeting, logging_in, reading, queued, muted, moving, lingering, closed };
  // What the listener's HangupWatch has seen of the client. `gone`: the connection was closed for that.
  enum class Peer : uint8_t { unwatched, watched, closed, reset, gone };

  // A request, from its hand-over until its response is written.
  struct Exchange {
    const wire::ApiInfo* api = nullptr;  // null for a login
    RequestTimes times;
    bool is_pipelined = false;  // it was handed over before an earlier response was written
    Request::Ending ending;
    size_t response_bytes = 0;
  };

  bool is_serving_client() const { return state_ != State::closed && state_ != State::lingering; }
  bool takes_input() const { return state_ == State::reading && writing_ == 0 && !awaits_empty_queue_ && queue_.is_open(); }
  // Returns true if requests are in work. Input then stops until their responses are written.
  bool wait_for_empty_queue() { return awaits_empty_queue_ = !queue_.empty(); }

  // One step of the handshake. It does not count as activity: who never comes to its end is closed like one who is silent.
  void greet();
  void log_in(Buffer frame);
  void know(const io::Identity& identity);
  void refuse(io::Authenticator::Step step);
  // Tells the listener what a stranger holds. Others may be closed for it, and in the end this one.
  void weigh(size_t frame_bytes);
  // `step` runs on a greeter when it takes time, and nothing else touches the connection meanwhile; `then` runs here, unless it was closed.
  void aside(bool takes_time, std::function<void()> step, std::function<void()> then);
  void close_socket();
  // Returns a reason to close the connection if the credential of its login is deleted.
  std::optional<std::string> revocation_reason() const;
  // Calls `then` when the socket is ready for what the transport wants.
  void wait(io::Transport::Outcome wanted, void (Connection::*then)());
  void read();
  void on_readable();
  // Into in_ what the transport has, as much as there is room for.
  io::Transport::Outcome receive();
  bool has_request() override { return takes_input() && !leaving_ && (frame_complete() || rest_is_there()) && may_follow() && claim_handling(); }
  // Returns true if the whole frame that is there may join the queue.
  bool may_follow();
  bool has_input() const override { return in_.size() > 0; }
  void wait_for_input() override;
  bool should_yield() override;
  void serve_deferred() override;
  void serve_posted() override;
  void serve_scheduled();
  // True when a whole frame is there; closes when there never will be one.
  bool frame_complete();
  // Takes what is there of a frame that has begun: each wait in the loop costs more than it. True when the frame is whole.
  bool rest_is_there();
  // For the frame that has begun. False: queued.
  bool reserve_memory();
  void release_memory();
  void hand_over() override;
  void end_stream();
  void report_close(const std::string& reason);
  void touch() { touch(now()); }
  void touch(MonotonicTime time);

  // --- connection_response.cc
  void respond_to_login(Bytes response);
  void write_ready();
  void close_in_order(const Exchange& exchange);
  void write();
  void written();
  void wait_muted();
  void report_network_time(Exchange& exchange);

  // --- connection_memory.cc. After a function has returned false, the connection waits for memory or is closed.
  // Makes the present principal the owner of all further claims.
  void start_claims();
  void begin_claim(const std::string& owner);
  void reset_claim();
  bool claim_frame();
  bool claim_handling();
  void choose_memory_owner();
  bool is_from_node();
  bool claim_or_wait(size_t bytes);
  void on_claim_served();
  void refuse_over_limit(Request request, const Error& error);
  bool claim_response(Exchange& exchange);
  // Claims the memory of the queue with one more request. Without it, that request waits for an empty queue.
  bool claim_place_in_queue(size_t frame_bytes);
  void release_places_in_queue();
  // Returns the API of the frame that has begun, or null.
  const wire::ApiInfo* api_of_frame() const;
  void report_limit(const wire::ApiInfo* api, const Error& error) const;

  // --- connection_stall.cc
  // Call it before each wait for the client.
  void watch_for_stall();
  bool holds_memory_for_client();
  void check_stall();

  // --- connection_hangup.cc
  bool has_long_poll();
  void watch_for_hangup();
  // Closes the connection, although its request goes on waiting.
  void leave_request();

  // --- connection_move.cc
  // Any thread. Follows the connection if it moves before `task` has run.
  void post(std::function<void(Connection&)> task);
  void send_to_listener_reactor(Request request);
  // Between two requests.
  void consider_moving(const wire::ApiInfo& last_api, MonotonicTime now);
  void move();
  void wait_until_idle();
  // Runs `work` as a turn that counts as this connection's load.
  template <class Work>
  void as_turn(const Work& work) {
    const Duration took = reactor().turns().run(work, [this] { return "reading or writing " + info_.text; });
    placement_.work += took;
  }
  // What `work` takes is network time, if `counts`.
  template <class Work>
  auto timed(bool counts, const Work& work) {
    if (!counts) return work();
    const MonotonicTime begun = now();
    const auto result = work();
    network_time_ += now() - begun;
    return result;
  }

  std::shared_ptr<Listener::Core> listener_;
  std::atomic<Reactor*> reactor_;
  io::Placement placement_;
  bool leaving_ = false;  // for placement_.reactor
  // Requests that any reactor serves, less the others, within bounds.
  int movable_requests_ = 0;
  std::unique_ptr<boost::asio::steady_timer> idle_timer_;  // while it is not on its listener's reactor
  boost::asio::ip::tcp::socket socket_;
  std::unique_ptr<io::Transport> transport_;
  std::unique_ptr<io::Authenticator> authenticator_;  // none: no SASL
  io::Revocation revocation_;
  bool stranger_ = false;                             // has yet to show who it is
  bool aside_ = false, was_aside_ = false;
  size_t greeting_bytes_ = 0;
  ConnectionInfo info_;
  State state_ = State::greeting;
  Peer peer_ = Peer::unwatched;
  bool read_pending_ = false;
  io::Transport::Outcome read_wants_ = io::Transport::Outcome::wants_read;
  bool linger_when_written_ = false;
  ReceiveBuffer receive_buffer_{listener_->grown_receive_bytes, listener_->options.memory ? listener_->options.memory->request_limit() / 2 : SIZE_MAX};
  FrameBuffer in_;
  size_t reserved_ = 0;  // bytes of the group's memory, until the frame is handed over
  std::string memory_owner_, produce_memory_owner_, queue_memory_owner_;
  MemoryClaim queue_claim_;
  MemoryClaim claim_;                      // of the frame; its request takes it over
  std::optional<wire::RequestCost> cost_;  // of the whole frame in in_
  MonotonicTime memory_deadline_ = MonotonicTime::never();
  std::optional<bool> is_node_;
  // While the client keeps memory claimed.
  struct Stall {
    MonotonicTime since;
    size_t received = 0;     // of the frame, at that time
    uint64_t shortages = 0;  // of the pool, at the last check
    int unsent = 0;          // the bytes in the socket's buffer, at the last check
  };
  std::optional<Stall> stall_;
  io::RequestQueue<Exchange> queue_{listener_->options.pipeline_depth};
  bool awaits_empty_queue_ = false;
  bool is_scheduled_ = false;  // a task will call serve_scheduled, so the connection must not move
  size_t writing_ = 0;         // the responses of the queue that are in out_
  SendQueue out_;
  MonotonicTime last_active_;
  MonotonicTime muted_until_;
  std::unique_ptr<boost::asio::steady_timer> mute_timer_;  // while muted
  Duration network_time_{0};                               // since the last request was answered

  // These belong to the listener's reactor.
  std::optional<std::list<std::shared_ptr<Connection>>::iterator> place_;  // in the listener's list, the longest silent first
  MonotonicTime listed_at_;                                                // last_active_, as far as the listener knows
};

}  // namespace castellan::net
