// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Brings the results of other threads to the loop, and drops callbacks after stop() or its own end. So a handler may
// use the object that owns this one, and tests no stop flag.
//
//   deadlines.add(due, completions_.bind([this] { retry(); }));
//   store.head(key, completions_.on_loop<uint64_t>([this](Result<uint64_t> size) { ... }));
//
// Any thread. The loop outlives the callbacks.

#pragma once

#include <atomic>
#include <memory>

#include "system/io/loop.h"
#include "system/io/object_store.h"

namespace castellan::io {

class Completions {
 public:
  Completions(Loop& loop, Workers& workers) : gate_(std::make_shared<Gate>(loop)), workers_(workers) {}
  Completions(const Completions&) = delete;
  Completions& operator=(const Completions&) = delete;
  ~Completions() { stop(); }

  void stop() { gate_->is_stopped = true; }
  bool is_stopped() const { return gate_->is_stopped; }

  void post(Task handler) const { pass(gate_, std::move(handler)); }

  // Returns a callback for the loop's thread, which calls `handler` at once.
  template <class Handler>
  auto bind(Handler handler) const {
    return [gate = gate_, handler = std::move(handler)]<class... Args>(Args&&... args) {
      if (!gate->is_stopped) handler(std::forward<Args>(args)...);
    };
  }

  // Returns a callback for any thread, which posts `handler`.
  template <class T = void>
  Done<T> on_loop(std::type_identity_t<Done<T>> handler) const {
    return
        [gate = gate_, handler = std::move(handler)](Result<T> result) { deliver(gate, handler, std::move(result)); };
  }

  // `work` must own what it uses. `handler` gets its result.
  template <class Work, class Handler>
  void on_worker(Work work, Handler handler) const {
    workers_.run([gate = gate_, work = std::move(work), handler = std::move(handler)] mutable {
      if (!gate->is_stopped) deliver(gate, std::move(handler), work());
    });
  }

 private:
  struct Gate {
    explicit Gate(Loop& owner) : loop(owner) {}
    Loop& loop;
    std::atomic<bool> is_stopped = false;
  };

  template <class Handler>
  static void pass(const std::shared_ptr<Gate>& gate, Handler handler) {
    if (gate->is_stopped) return;
    gate->loop.post([gate, handler = std::move(handler)] mutable {
      if (!gate->is_stopped) handler();
    });
  }

  template <class Handler, class T>
  static void deliver(const std::shared_ptr<Gate>& gate, Handler handler, T result) {
    pass(gate, [handler = std::move(handler), result = std::move(result)] mutable { handler(std::move(result)); });
  }

  std::shared_ptr<Gate> gate_;
  Workers& workers_;
};

}  // namespace castellan::io
