// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The SCRAM users and delegation tokens that a node's listeners let in: those of the last image.
//
// Controllers that log in to each other by SCRAM need users before there is a quorum, and so before there is an image
// (KAFKA-15513). Until the image has caught up, they go by their own log, committed or not, and by what they were
// formatted with.
//
// Any thread.

#pragma once

#include <map>
#include <mutex>

#include "auth/sasl/mechanism.h"
#include "metadata/image/image.h"

namespace castellan::node {

class KnownUsers {
 public:
  explicit KnownUsers(std::string token_secret) : token_secret_(std::move(token_secret)) {}

  void follow(const image::Image& image);
  // Valid as long as this is.
  sasl::Users users() const;

 private:
  const std::string token_secret_;  // empty: there are no tokens
  mutable std::mutex mutex_;
  decltype(image::Image::scram) scram_;
  decltype(image::Image::delegation_tokens) tokens_;
  // Those of the existing credentials that a login has asked for.
  mutable std::map<image::ScramUser, std::shared_ptr<std::atomic<bool>>> scram_revocations_;
  mutable std::map<std::string, std::shared_ptr<std::atomic<bool>>> token_revocations_;
};

}  // namespace castellan::node
