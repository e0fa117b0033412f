// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The current credentials. They are refreshed before they expire, while requests go on with the old ones. The source is
// asked only when a request needs credentials, and by one request at a time.
//
// The transport's thread. A callback may run inside the call.

#pragma once

#include "remote/stores/credentials/sources.h"

namespace castellan::stores {

class CredentialCache {
 public:
  // The transport is stopped before this object is destroyed.
  CredentialCache(Transport& transport, CredentialSource source) : transport_(transport), source_(std::move(source)) {}

  void get(const io::Done<Credentials>& done);
  // The store has refused these. The next request waits for the source.
  void refused(const Credentials& credentials);
  // It drops the callbacks that wait. The transport has stopped.
  void stop() { waiting_.clear(); }

 private:
  void on_fetched(Result<Credentials> fetched);

  Transport& transport_;
  CredentialSource source_;
  Credentials current_;
  MonotonicTime refresh_at_, usable_until_;
  bool is_fetching_ = false;
  std::vector<io::Done<Credentials>> waiting_;
};

}  // namespace castellan::stores
