// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The way to the coordinator of one group or transactional id: looked for when it is needed, and again when it moves.

#pragma once

#include "client/records/metadata.h"

namespace castellan::client::records {

class Coordinator {
 public:
  enum class Kind : int8_t { group = 0, transaction = 1 };  // on the wire

  Coordinator(Network& network, Metadata& metadata, Kind kind, std::string key)
      : network_(network), metadata_(metadata), kind_(kind), key_(std::move(key)) {}

  // A connection that is ready, or null for now.
  Link* link(Lane lane = Lane::coordinator);
  bool known() const { return endpoint_.has_value(); }
  // Whether a request that ended so is to be sent again; link() gives null until that makes sense.
  bool retries(ErrorCode error);
  // Ends the client with the error that the coordinator returned.
  void give_up(ErrorCode error, const std::optional<std::string>& message = {});

 private:
  void look();

  Network& network_;
  Metadata& metadata_;
  Kind kind_;
  std::string key_;
  std::optional<io::Endpoint> endpoint_;
  std::optional<int64_t> failures_of_link_;
  bool looking_ = false;
  int64_t misses_ = 0;
  MonotonicTime not_before_;
};

}  // namespace castellan::client::records
