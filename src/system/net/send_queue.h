// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// One answer on its way out: the parts of a chain, memory and ranges of files, as far as the transport takes them. The chain's owners
// (frames, segment files) are held until all is out. One thread.

#pragma once

#include "system/io/transport.h"
#include "protocol/wire/output_chain.h"

namespace castellan::net {

class SendQueue {
 public:
  // Nothing else may be on its way.
  void load(wire::OutputChain chain);
  // `moved` when all is out; else what the transport waits for or why it ends, and then flush() again.
  io::Transport::Outcome flush(io::Transport& transport);
  void clear();

 private:
  io::Transport::Step send_memory(io::Transport& transport);
  io::Transport::Step send_file(io::Transport& transport);
  void advance(size_t bytes);
  void copy_small_ranges();

  wire::OutputChain chain_;
  std::vector<wire::OutputChain::Part> parts_;
  Bytes copied_;              // small ranges of files; parts_ point into it
  size_t next_ = 0;           // the first part that is not wholly out
  size_t done_in_part_ = 0;
};

}  // namespace castellan::net
