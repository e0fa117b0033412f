// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Wakes transactional producers of librdkafka (seen in 2.16) that a restart has left waiting for ever.
//
// One that has lost all its brokers makes them anew, but keeps the old one as its group's coordinator, and waits for
// it in send_offsets_to_transaction. It looks again only when one of its connections comes or goes, a second later at
// the earliest. So, in the minute after a start that found transactional ids: when a transaction with offsets stands
// still, librdkafka's idle connections that may be those to a transaction coordinator are closed. It makes them again.
//
// Owner: BrokerListener. The broker's loop.

#pragma once

#include <map>

#include "broker/broker.h"
#include "net/request.h"

namespace castellan::node {

class StalledProducers {
 public:
  explicit StalledProducers(broker::Broker& broker) : broker_(broker) {}

  void on_request(net::Request& request);
  void on_closed(uint64_t connection) { suspects_.erase(connection); }

 private:
  struct Suspect {
    std::function<void()> close;
    MonotonicTime heard;
  };

  void look_later();
  void look();

  broker::Broker& broker_;
  std::optional<MonotonicTime> watches_until_;  // from the first request on
  bool over_ = false;
  std::map<uint64_t, Suspect> suspects_;
  std::map<std::pair<std::string, int64_t>, int> attempts_;  // of transactions, by id and start
};

}  // namespace castellan::node
