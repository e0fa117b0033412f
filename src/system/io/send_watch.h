// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Tells the source of a file range that a connection has failed to send it. The handler travels in the range's owner,
// so the layers between the two need not know it.
//
//   slice.owner = SendWatch::wrap(std::move(slice.owner), [] { ... });
//   SendWatch::report_failure(slice.owner);
//
// The cause may be the file or the socket. The handler runs on the connection's thread, and any thread may destroy it.

#pragma once

#include <functional>
#include <memory>

namespace castellan::io {

class SendWatch {
 public:
  using Owner = std::shared_ptr<const void>;

  // The result keeps `owner` alive.
  static Owner wrap(Owner owner, std::function<void()> on_failure) {
    const void* owned = owner.get();
    return {owned, Deleter{std::move(owner), std::move(on_failure)}};
  }

  // It does nothing unless wrap() has made `owner`.
  static void report_failure(const Owner& owner) {
    if (const auto* deleter = std::get_deleter<Deleter>(owner)) deleter->on_failure();
  }

 private:
  struct Deleter {
    Owner owner;
    std::function<void()> on_failure;

    void operator()(const void* /*owned*/) { owner.reset(); }
  };
};

}  // namespace castellan::io
