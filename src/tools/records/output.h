// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Standard output for a consumer, in large writes. A reader that takes its time, such as a pager, must not cost the
// consumer its place in the group, and the descriptor is shared with others, so it must stay a blocking one: a timer
// (SIGALRM) breaks a write off ten times a second, and the consumer gets a turn.

#pragma once

#include "client/records/subscriber.h"

namespace castellan::cli::records {

class Output {
 public:
  Output(client::records::Subscriber& consumer, bool escapes);

  std::string& text() { return text_; }
  bool full() const { return text_.size() >= (64 << 10); }
  // False when not all was written: the reader has gone, or does not read after an interruption.
  bool flush();

 private:
  client::records::Subscriber& consumer_;
  const bool escapes_;
  std::string text_;
};

}  // namespace castellan::cli::records
