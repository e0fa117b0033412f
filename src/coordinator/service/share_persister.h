// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The client of the share coordinators, on this broker or another of either kind.
//
//   persister.read_summary({group, topic, 3}, [](Result<share::State> state) { ... });
//
// Calls of one turn of the loop that can share a request do. __share_group_state is created when it is missing. A call
// is repeated while its coordinator moves, loads or cannot be reached; after `retry_timeout` it ends with the last
// error, COORDINATOR_NOT_AVAILABLE for no response. `done` is called once, never from inside the call, and not after
// Peers::stop.
//
// Owner: broker/. One loop.

#pragma once

#include <functional>
#include <map>

#include "common/base/result.h"
#include "common/base/time.h"
#include "coordinator/share/state.h"

namespace castellan::store {
struct Context;
}

namespace castellan::coordinator {

class Peers;

class SharePersister {
 public:
  using Done = std::function<void(Result<share::State>)>;
  static constexpr std::chrono::seconds retry_timeout{15};

  SharePersister(store::Context& context, Peers& peers) : context_(context), peers_(peers) {}

  // Begins the share partition again. `start_offset` -1 leaves it to share.auto.offset.reset.
  void initialize(share::Key key, int32_t state_epoch, int64_t start_offset, Done done);
  // For the partition's leader, and fences those before it. Gives state epoch, start offset and batches.
  void read(share::Key key, int32_t leader_epoch, Done done);
  void write(share::Key key, share::State state, Done done);
  // Gives all but the batches; start offset -1 where there is no state.
  void read_summary(share::Key key, Done done);
  void remove(share::Key key, Done done);

 private:
  struct Pending {
    share::Call call;
    Done done;
    MonotonicTime began;
  };
  // The calls of one request.
  using Gathered = std::map<std::pair<TopicId, int32_t>, Pending>;

  void begin(share::Call call, Done done);
  void enqueue(Pending pending);
  void flush();
  void send(NodeId broker, Gathered calls);
  template <class Request, class Response>
  void ask(NodeId broker, Gathered calls);
  void on_error(Pending pending, Error error);

  store::Context& context_;
  Peers& peers_;
  std::vector<Pending> queue_;
};

}  // namespace castellan::coordinator
