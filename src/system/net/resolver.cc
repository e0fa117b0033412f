// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/resolver.h"

#include <system_error>
#include <thread>

#include "common/base/crash.h"

namespace castellan::net {

Resolver::Resolver(Reactor& reactor, Lookup lookup, size_t max_threads, std::chrono::milliseconds failure_lifetime)
    : reactor_(reactor), lookup_(std::move(lookup)), max_threads_(max_threads), failure_lifetime_(failure_lifetime) {
  owner_->resolver = this;
}

void Resolver::resolve(const std::string& host, Done done) {
  if (owner_->resolver == nullptr) return;
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(failures_, [now](const auto& failure) { return failure.second.expires_at <= now; });
  if (const auto failure = failures_.find(host); failure != failures_.end()) {
    return reactor_.post([owner = owner_, done = std::move(done), error = failure->second.error] {
      if (owner->resolver != nullptr) done(unexpected(error));
    });
  }
  if (!callbacks_.contains(host)) queued_.push_back(host);
  callbacks_[host].push_back(std::move(done));
  start_queued();
}

void Resolver::close() {
  const auto dropped = std::exchange(callbacks_, {});
  queued_.clear();
  const std::scoped_lock lock(owner_->mutex);
  owner_->resolver = nullptr;
}

void Resolver::start_queued() {
  for (; !queued_.empty() && callbacks_.size() - queued_.size() < max_threads_; queued_.pop_front()) {
    try {
      std::thread([owner = owner_, lookup = lookup_, host = queued_.front()] {
        begin_thread("resolver");
        post_result(owner, host, lookup(host));
      }).detach();
    } catch (const std::system_error& error) {
      post_result(owner_, queued_.front(),
                  fail(ErrorCode::NETWORK_EXCEPTION, "cannot start a thread to resolve the name: {}", error.what()));
    }
  }
}

void Resolver::post_result(const std::shared_ptr<Owner>& owner, const std::string& host, Addresses addresses) {
  const std::scoped_lock lock(owner->mutex);
  if (owner->resolver == nullptr) return;
  owner->resolver->reactor_.post([owner, host, addresses = std::move(addresses)] {
    if (owner->resolver != nullptr) owner->resolver->finish(host, addresses);
  });
}

void Resolver::finish(const std::string& host, const Addresses& addresses) {
  const auto finished = callbacks_.extract(host);
  if (!addresses) failures_[host] = {addresses.error(), std::chrono::steady_clock::now() + failure_lifetime_};
  start_queued();
  for (const Done& done : finished.mapped()) done(addresses);
}

}  // namespace castellan::net
