// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: one process of a correct client of group "g", which subscribes to topic "t". It has one request under way
// at most. The test carries requests and responses, and may lose them. Owned by the test; one thread.

#pragma once

#include "common/base/prng.h"
#include "coordinator/group/modern/test_members.h"

namespace castellan::group::seeded {

struct Sent {
  RequestBody body;
  int16_t version = 0;
};

class Client {
 public:
  virtual ~Client() = default;

  virtual Sent next_request() = 0;
  virtual void on_response(const ResponseBody& response) = 0;
  // Gives up on the last request, which the coordinator may have served.
  virtual void on_lost() = 0;
  // Does what the application's thread does between two requests.
  virtual void poll() = 0;
  // Begins to shut down, or crashes. It may do neither while it joins.
  virtual void stop(bool crashes) = 0;
  // Returns the partitions that it consumes now.
  virtual std::set<int32_t> partitions() const = 0;

  std::string member_id;
  std::optional<std::string> instance;
  int32_t epoch = 0;  // or the generation
  bool is_leaving = false;
  bool has_stopped = false;
  std::string failure;  // not empty: why the application would have failed

 protected:
  static bool is_retriable(ErrorCode error) {
    return error == ErrorCode::COORDINATOR_NOT_AVAILABLE || error == ErrorCode::NOT_COORDINATOR;
  }
  void fail_with(std::string_view request, ErrorCode error) {
    failure = fmt::format("{} gets {}", request, error_name(error));
  }
};

}  // namespace castellan::group::seeded
