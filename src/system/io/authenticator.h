// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What stands between an accepted connection and those who serve it, until its client has logged in and whenever it
// does so again. auth/sasl implements it, system/net drives it:
//
//   if (authenticator.passes(frame, now)) serve it; else send authenticator.step(frame).response
//
// Frames are without their size. Owner: the connection. One thread at a time.

#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/bytes.h"
#include "common/base/time.h"

namespace castellan::io {

// It becomes true when a credential is deleted. Null if that cannot happen.
using Revocation = std::shared_ptr<const std::atomic<bool>>;

struct Identity {
  std::string principal;  // "User:alice"
  bool by_token = false;  // a delegation token of that principal
  std::optional<WallTime> expires;
  Revocation revocation = nullptr;
};

class Authenticator {
 public:
  struct Step {
    Bytes response;                    // with its size; may be empty beside a refusal
    std::string refusal;               // for the log, without secrets: the connection ends after the response
    bool expired = false;              // it is refused for its age, and no login has failed
    std::optional<Identity> identity;  // the login is complete
  };

  virtual ~Authenticator() = default;

  // Whether it is a request like any other. Quick.
  virtual bool passes(BytesView frame, MonotonicTime now) = 0;
  // The next step may compute for milliseconds or touch files: it is not for a reactor's thread.
  virtual bool step_takes_time() const = 0;
  virtual Step step(BytesView frame) = 0;
};

using AuthenticatorFactory = std::function<std::unique_ptr<Authenticator>()>;

}  // namespace castellan::io
