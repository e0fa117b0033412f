// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Fetches one partition of the events topic for a share group, and accepts or releases what it acquires. A record
// whose acceptance was acknowledged must not be delivered again. One thread.

#pragma once

#include "sim/workloads/clients.h"
#include "sim/workloads/record_ledger.h"

namespace castellan::wire {
struct ShareFetchResponse;
}

namespace castellan::sim::cluster {

class ShareConsumer {
 public:
  ShareConsumer(Clients& clients, std::string group, RecordLedger& ledger);

  int acknowledgements() const { return acknowledgements_; }
  std::string text() const { return fmt::format("the share consumer (last error: {})", error_name(last_error_)); }

 private:
  struct Acquired {
    int64_t first_offset = 0;
    int64_t last_offset = 0;
    bool accepted = true;  // else released
  };

  void fetch();
  void on_response(const wire::ShareFetchResponse* response, bool by_current_leader);

  Clients& clients_;
  const std::string group_;
  RecordLedger& ledger_;
  ClientConnection connection_{"share-consumer"};
  const std::string member_id_;
  int broker_ = 0;
  int32_t session_epoch_ = 0;
  std::vector<Acquired> acquired_;
  std::set<int64_t> accepted_;
  std::set<int64_t> accepted_in_session_;
  int acknowledgements_ = 0;
  ErrorCode last_error_ = ErrorCode::NONE;
};

}  // namespace castellan::sim::cluster
