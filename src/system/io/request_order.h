// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The order in which the requests of one connection are handled: one at a time, and never inside the handler that has
// completed the one before. net::Connection and the simulator's connections derive from it, and supply the requests.
//
// Thread: the connection's loop. The caller keeps the connection alive during serve().

#pragma once

namespace castellan::io {

class RequestOrder {
 public:
  virtual ~RequestOrder() = default;

 protected:
  // Hands over the requests that have arrived, as long as each one is completed at once.
  void serve();
  // The request in work is completed, and the connection takes another.
  void on_completed();
  // serve() is on the stack.
  bool serving() const { return serving_; }

 private:
  // A whole request has arrived, and none is in work.
  virtual bool has_request() = 0;
  // Some bytes of the next request have arrived, at least.
  virtual bool has_input() const = 0;
  virtual void hand_over() = 0;
  // Nothing more can be handed over. Unless a request is in work, the connection calls serve() when more has arrived.
  virtual void wait_for_input() = 0;
  // The loop has other connections to serve.
  virtual bool should_yield() = 0;
  // Calls serve() later: as Loop::defer does it, or as Loop::post.
  virtual void serve_deferred() = 0;
  virtual void serve_posted() = 0;

  bool serving_ = false;
};

}  // namespace castellan::io
