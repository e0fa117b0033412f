// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/credentials/credential_cache.h"

#include <algorithm>

#include "common/logging/logger.h"

namespace castellan::stores {
namespace {

// A file is read again after this time, and a failed refresh is repeated.
constexpr std::chrono::seconds refresh_interval{10};
constexpr std::chrono::minutes refresh_margin{5};

}  // namespace

void CredentialCache::get(const io::Done<Credentials>& done) {
  const MonotonicTime now = transport_.now().monotonic;
  const bool is_usable = now < usable_until_;
  if (!is_usable) waiting_.push_back(done);
  if ((!is_usable || now >= refresh_at_) && !std::exchange(is_fetching_, true))
    source_([this](Result<Credentials> fetched) { on_fetched(std::move(fetched)); });
  if (is_usable) done(current_);
}

void CredentialCache::refused(const Credentials& credentials) {
  if (credentials == current_) usable_until_ = {};
}

void CredentialCache::on_fetched(Result<Credentials> fetched) {
  is_fetching_ = false;
  const Now now = transport_.now();
  refresh_at_ = now.monotonic + refresh_interval;
  if (!fetched) {
    fetched.error().message = "no credentials: " + fetched.error().message;
    if (waiting_.empty())
      logging::server.warn("the object store keeps its old credentials: {}", fetched.error().message);
  } else if (current_ = *fetched; !current_.expiry) {
    usable_until_ = MonotonicTime::never();
  } else {
    // Credentials that seem expired are tried too: this machine's clock may be wrong.
    const Duration life = std::clamp<std::chrono::milliseconds>(
        std::chrono::milliseconds(current_.expiry->milliseconds - now.wall.milliseconds), 2 * refresh_interval,
        std::chrono::days(1));
    usable_until_ = now.monotonic + life;
    refresh_at_ = now.monotonic + std::max<Duration>(life - refresh_margin, life / 2);
  }
  for (const auto& done : std::exchange(waiting_, {})) done(fetched);
}

}  // namespace castellan::stores
