// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A follower's requests to a leader, in the versions that metadata.version allows (Apache Kafka's
// RemoteLeaderEndPoint). The leader's address is looked up in the metadata for each request.
//
// Each callback is called once, later, on the loop. The records of a response are valid only during that call.
// Owner: Replication. One loop.

#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"
#include "replica/manager/partitions/partition.h"
#include "system/io/channel.h"

namespace castellan::store {
struct Context;
}

namespace castellan::fetcher {

class LeaderClient {
 public:
  using PartitionData = wire::FetchResponse::PartitionData;
  // The timestamps of ListOffsets that are no times.
  enum class Position : int8_t { latest = -1, earliest = -2 };

  LeaderClient(store::Context& context, io::Channel& channel) : context_(context), channel_(channel) {}

  // Adds who asks, and the limit of the response.
  void fetch(NodeId leader, wire::FetchRequest request, std::function<void(Result<wire::FetchResponse>)> done);
  // The same over another reactor's channel. `on_arrival` runs there, with a response that could be decoded, and
  // returns before `done` is called here.
  void fetch_by(io::Channel& channel, NodeId leader, wire::FetchRequest request,
                std::function<void(const wire::FetchResponse&)> on_arrival,
                std::function<void(Result<wire::FetchResponse>)> done);
  // One partition at any offset, without a session and without waiting. The leader takes the offset for this replica's
  // log end. The partition's error code is an error, and so is a log that diverges: OFFSET_OUT_OF_RANGE.
  // Only OFFSET_MOVED_TO_TIERED_STORAGE stays in the data, because it comes with the high watermark.
  void fetch_at(const store::Partition& partition, int64_t offset, int32_t last_fetched_epoch,
                std::function<void(const Result<PartitionData>&)> done);
  void list_offset(const store::Partition& partition, Position position, std::function<void(Result<int64_t>)> done);
  // The response to OffsetForLeaderEpoch. Only a few of these requests are in flight, because each takes a connection.
  void end_of_epoch(const store::Partition& partition, int32_t epoch,
                    std::function<void(Result<log::EpochEndOffset>)> done);

 private:
  struct EpochRequests {
    int in_flight = 0;
    std::deque<std::function<void()>> waiting;
  };

  void send_epoch_requests(NodeId leader);
  int16_t complete(wire::FetchRequest& request) const;
  template <class Request>
  void send_by(io::Channel& channel, NodeId leader, const Request& request, int16_t version, Duration wait,
               io::Channel::Callback done);
  template <class Response, class Request>
  void send(NodeId leader, const Request& request, int16_t version, Duration wait,
            std::function<void(Result<Response>)> done);

  store::Context& context_;
  io::Channel& channel_;
  // They are by leader. A response can outlive this object, and so has a weak pointer to them.
  std::shared_ptr<std::map<NodeId, EpochRequests>> epoch_requests_ =
      std::make_shared<std::map<NodeId, EpochRequests>>();
};

}  // namespace castellan::fetcher
