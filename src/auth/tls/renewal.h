// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A listener's context over time. Its stores change by dynamic settings, or because their files do, or
// the files of their config providers; new connections get the new context, and old ones keep theirs. What does not
// load changes nothing.
//
// Any thread. current() never waits for a file; the others read files.

#pragma once

#include <functional>
#include <mutex>

#include "auth/tls/context.h"

namespace castellan::tls {

class Renewal {
 public:
  // The settings with the values that their config providers have at this moment. Called for each follow_files().
  using Source = std::function<Result<config::SecuritySettings>()>;

  static Result<std::shared_ptr<Renewal>> open(Source source, Use use);

  ContextPtr current() const;

  // Whether these settings may take the place of those in force: they load; the certificate keeps its names, unless
  // ssl.allow.dn.changes or ssl.allow.san.changes; and nodes with the old stores and the new accept each other.
  Result<void> check(const config::SecuritySettings& settings) const;
  // Settings that the cluster has taken. When they do not load, follow_files() tries them again.
  Result<void> adopt(Source source);
  // The same at once and by the rules of check(), unless these very stores are in force. True when it has taken them.
  Result<bool> reload(Source source);
  // Takes changed files, by the rules of check(), once they are as at the call before: so not half written, and both
  // of two. True when it has. What was refused is tried again at every sixtieth call.
  Result<bool> follow_files();

 private:
  explicit Renewal(Use use) : use_(use) {}
  Result<ContextPtr> successor(const config::SecuritySettings& settings) const;
  void put_in_force(ContextPtr context);

  const Use use_;
  std::mutex changing_;
  Source source_;
  std::string stamp_seen_, stamp_tried_;
  std::optional<std::string> stamp_taken_;
  unsigned calls_ = 0;
  mutable std::mutex reading_;
  ContextPtr current_;
};

}  // namespace castellan::tls
