// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The nodes behind one listener: whether each answers, and questions to those that do.
//
//   contacts.tick(addresses, now);
//   contacts.ask<wire::ListGroupsResponse>(node, request, {.highest_version = 5}, [](auto answer) { ... });
//
// Each tick sends each node an ApiVersions, unless one is under way. A node gets one question at a time, so its clients
// are served in between. Questions to a node that is, or turns out to be, silent or gone fail then and there, also from
// inside ask: nobody waits for it.
//
// One loop, the channel's. The channel must not call back after this is destroyed.

#pragma once

#include <deque>
#include <map>
#include <memory>

#include "protocol/wire/tables.h"
#include "system/io/channel.h"

namespace castellan::page {

// From good to bad.
enum class Reach : uint8_t { answers, not_known, silent, unreachable, down };

struct Standing {
  Reach reach = Reach::not_known;
  std::string why;

  bool is_lost() const { return reach > Reach::not_known; }
};

class Contacts {
 public:
  struct Terms {
    int16_t highest_version = 0;
    Duration patience = std::chrono::seconds(5);
  };

  explicit Contacts(io::Channel& channel) : channel_(channel) {}

  void tick(const std::map<NodeId, io::Endpoint>& addresses, MonotonicTime now);
  // Null for a node that has no address.
  const Standing* standing(NodeId node) const;

  template <class Response, class Request, class Done>
  void ask(NodeId node, Request request, Terms terms, Done done) {
    ask(node, {Request::info().key, std::make_shared<Request>(std::move(request)), terms,
               [done = std::move(done)](const Result<const void*>& answer) {
                 using Typed = Result<const Response*>;
                 done(answer ? Typed(static_cast<const Response*>(*answer)) : Typed(unexpected(answer.error())));
               }});
  }

 private:
  struct Question {
    int16_t api_key;
    std::shared_ptr<const void> request;
    Terms terms;
    std::function<void(const Result<const void*>&)> done;
  };
  struct Contact {
    io::Endpoint address;
    Standing standing;
    std::map<int16_t, int16_t> versions;  // the highest of each API
    std::optional<MonotonicTime> probed;  // while a probe is under way
    MonotonicTime next_probe;
    std::shared_ptr<Question> under_way;
    std::deque<Question> waiting;
  };
  using ContactPtr = std::shared_ptr<Contact>;

  void ask(NodeId node, Question question);
  void probe(const ContactPtr& contact, MonotonicTime now);
  void send_next(const ContactPtr& contact);
  Result<void> send(const ContactPtr& contact, const std::shared_ptr<Question>& question);
  static void lose(Contact& contact, Standing standing);

  io::Channel& channel_;
  std::map<NodeId, ContactPtr> contacts_;
};

}  // namespace castellan::page
