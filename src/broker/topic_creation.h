// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Topics that come into being because somebody asked for them. The request for one name is under way
// once, whoever else asks.
//
// Owner: Broker. One loop.

#pragma once

#include <map>
#include <set>
#include <string>

#include "common/base/error_code.h"
#include "common/base/time.h"
#include "protocol/wire/messages/create_topics_request.h"

namespace castellan::broker {

class Broker;
class Request;

class TopicCreation {
 public:
  using Topic = wire::CreateTopicsRequest::CreatableTopic;

  explicit TopicCreation(Broker& broker) : broker_(broker) {}

  // Asks the controller for the topic unless that is under way, in the client's name: its quota counts. Answers what to tell the client meanwhile.
  ErrorCode create_on_demand(const Request& client, const std::string& name);
  // The topic of a coordinator, in this broker's own name: who looks for a group needs no right to create topics.
  void create_for_coordinator(const std::string& name) { create_named(nullptr, name); }
  // Likewise, with these settings.
  void create_for_broker(Topic topic) {
    if (!under_way_.contains(topic.name)) create(nullptr, {std::move(topic)});
  }
  // In the client's name, the internal topics of a streams group; one that has failed is left alone for `pause`. Answers why the
  // last attempts have failed, empty when none has.
  std::string create_internal(const Request& client, std::vector<Topic> topics, Duration pause);

 private:
  struct Complaint {
    std::string why;
    MonotonicTime logged;
    MonotonicTime failed;
  };

  // Without a client in this broker's own name.
  void create(const Request* client, std::vector<Topic> topics);
  void create_named(const Request* client, const std::string& name);
  void complain(const std::string& name, std::string why);
  Broker& broker_;
  std::set<std::string> under_way_;
  std::map<std::string, Complaint> complaints_;  // of each topic the last one
};

}  // namespace castellan::broker
