// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/authorizer/quota.h"

#include <algorithm>
#include <cmath>

namespace castellan::security {

std::optional<Quota> quota_of(const image::Image& image, std::string_view key, std::string_view principal,
                              std::string_view client_id) {
  if (image.client_quotas.empty()) return std::nullopt;
  const std::optional<std::string> user(principal.substr(principal.find(':') + 1)), client(client_id);
  enum Part : uint8_t { exact, any, none };
  for (const Part of_user : {exact, any, none}) {
    for (const Part of_client : {exact, any, none}) {
      image::QuotaEntity entity;
      if (of_user != none) entity.emplace("user", of_user == exact ? user : std::nullopt);
      if (of_client != none) entity.emplace("client-id", of_client == exact ? client : std::nullopt);
      const image::Quotas* quotas = image.client_quotas.find(entity);
      if (!quotas) continue;
      if (const auto found = quotas->find(key); found != quotas->end())
        return Quota{found->second, of_user == none ? std::nullopt : user, of_client == none ? std::nullopt : client};
    }
  }
  return std::nullopt;
}

void QuotaMeter::forget(MonotonicTime now) {
  while (!samples_.empty() && now - samples_.front().last >= windows_ * window_) samples_.erase(samples_.begin());
}

void QuotaMeter::add(MonotonicTime now, double amount) {
  forget(now);
  if (samples_.empty() || now - samples_.back().first >= window_) samples_.push_back({now, now});
  samples_.back().last = now;
  samples_.back().amount += amount;
}

QuotaMeter::Usage QuotaMeter::usage(MonotonicTime now) {
  forget(now);
  Duration elapsed = samples_.empty() ? Duration::zero() : now - samples_.front().first;
  elapsed += std::max<int64_t>(0, windows_ - 1 - elapsed / window_) * window_;
  Usage used{.seconds = std::max(std::chrono::duration<double>(elapsed).count(), 0.001)};
  for (const Sample& sample : samples_) used.amount += sample.amount;
  return used;
}

double QuotaMeter::per_second(MonotonicTime now) {
  const Usage used = usage(now);
  return used.amount / used.seconds;
}

Duration QuotaMeter::delay(MonotonicTime now) {
  const Usage used = usage(now);
  const double milliseconds = (used.amount / limit - used.seconds) * 1000;
  return std::chrono::milliseconds(milliseconds > 0 ? std::llround(std::min<double>(milliseconds, INT32_MAX)) : 0);
}

Duration QuotaMeter::try_add(MonotonicTime now, double amount) {
  add(now, amount);
  const Duration wait = delay(now);
  if (amount > burst()) {
    oversize_due_ = std::min(oversize_due_.value_or(MonotonicTime::never()), now + wait);  // a quota may be raised
    if (now >= *oversize_due_ || wait == Duration::zero()) {
      oversize_due_.reset();
      return Duration::zero();
    }
  }
  if (wait > Duration::zero()) samples_.back().amount -= amount;
  return wait;
}

double QuotaMeter::burst() const { return limit * std::chrono::duration<double>((windows_ - 1) * window_).count(); }

bool QuotaMeter::is_idle(MonotonicTime now) const {
  return samples_.empty() || now - samples_.back().last >= windows_ * window_;
}

}  // namespace castellan::security
