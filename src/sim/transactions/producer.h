// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One instance of a transactional producer, by the old protocol or by that of transaction version 2. It commits and
// aborts, stalls beyond its timeout, gives up on requests that arrive after all, sends some twice, and goes on as a
// zombie when another instance has taken its id.
//
// The old protocol cannot distinguish a late request from one of the next transaction; so with it the producer takes a
// new epoch for each. The exception is librdkafka's abort after a lost response, which keeps the epoch and the
// sequence.
//
// One thread.

#pragma once

#include <deque>

#include "sim/transactions/client_side.h"

namespace castellan::sim {

class TransactionalProducer {
 public:
  // `replace` starts another instance with the same id.
  TransactionalProducer(ClientSide& side, int owner, bool bumps, std::function<void()> replace);

  bool ended() const { return ended_; }

 private:
  enum class Kind : uint8_t { INIT, ADD, PRODUCE, ADD_OFFSETS, OFFSETS, COMMIT, ABORT };
  struct Identity {
    int64_t id = -1;
    int16_t epoch = -1;
  };
  // All that a request is made of: it may be sent when the producer has moved on.
  struct Step {
    Kind kind = Kind::INIT;
    Identity identity;
    Written written;
    int32_t partition = 0;
    int32_t sequence = 0;
  };
  using Done = std::function<void(ErrorCode error, Identity identity)>;

  void plan();
  void abort_and_reuse_sequence(const Step& dropped);
  void go_on();
  void attempt();
  void straggle(const Step& step);
  void on_response(ErrorCode error, Identity identity);
  void send(const Step& step, const Done& done);
  void produce(const Step& step, const Done& done);

  ClientSide& side_;
  int owner_;
  bool bumps_;
  std::function<void()> replace_;  // none: it is replaced
  Identity identity_;
  std::deque<Step> steps_{Step{}};
  bool ended_ = false;
};

}  // namespace castellan::sim
