// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keeps the marked throttles (metadata/balance/throttle_marks.h) equal to what the running moves need.
//
// `castellan balance` writes the same marks, a moment before its reassignments. So a mark that this controller has not
// written means that a command is running. For a minute after that, the controller only adds what its own moves lack.
//
// Owner: Balancer. Pure; one thread.

#pragma once

#include <set>

#include "metadata/balance/throttle_marks.h"
#include "metadata/controller/context.h"

namespace castellan::controller {

class MarkedThrottles {
 public:
  static constexpr std::chrono::seconds command_time{60};

  struct Need {
    std::vector<balance::ThrottledMove> moves;
    std::optional<int64_t> rate;    // none: no rate is set or changed
    std::set<int32_t> own_brokers;  // of the moves that this controller has started. Their rate replaces a command's.
    bool keeps_rates = false;       // More moves follow.
  };

  // Its cost follows the settings that have changed since the last call.
  void observe(const Image& image, MonotonicTime now);
  bool has_marks() const { return !marks_.empty(); }
  bool is_command_running(MonotonicTime now) const { return now < command_ends_; }

  // The caller must append the records before the next call.
  void update(const Context& context, const Need& need, ControllerResult& result);

 private:
  void update_lists(const Context& context, const Need& need, ControllerResult& result);
  void set_rate(const Context& context, const Need& need, int32_t broker, int64_t writes, ControllerResult& result);
  void remove_rates(const Context& context, const std::map<int32_t, int64_t>& needed, ControllerResult& result);
  void write(const Context& context, const image::ConfigResource& resource, const balance::SettingChanges& changes,
             ControllerResult& result);
  // Returns whether the resource has marks now that differ from the known ones.
  bool remember(const image::ConfigResource& resource, const config::ConfigMap& settings);

  std::optional<image::Configs> observed_;
  std::map<image::ConfigResource, config::ConfigMap> marks_;  // the marked lists, and the marks of rates
  MonotonicTime command_ends_{INT64_MIN};
};

}  // namespace castellan::controller
