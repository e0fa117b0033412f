// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/mutation_quota.h"

#include <cmath>

#include "metadata/authorizer/quota.h"

namespace castellan::controller {

namespace {

constexpr std::string_view quota_key = "controller_mutation_rate";
constexpr size_t buckets_max = 10'000;

}  // namespace

Result<void> MutationQuota::charge(size_t partitions) {
  if (bucket_ == nullptr) return {};
  if (strict_ && bucket_->credit < 0) {
    note_throttle();
    return fail(ErrorCode::THROTTLING_QUOTA_EXCEEDED, "The throttling quota has been exceeded.");
  }
  bucket_->credit -= static_cast<double>(partitions);
  if (!strict_ && bucket_->credit < 0) note_throttle();
  return {};
}

void MutationQuota::note_throttle() {
  throttle_ms_ = static_cast<int32_t>(std::min<double>(std::round(-bucket_->credit / rate_ * 1000), INT32_MAX));
}

MutationQuota MutationQuotas::open(const image::Image& image, std::string_view principal, std::string_view client_id, bool strict, MonotonicTime now) {
  const auto quota = security::quota_of(image, quota_key, principal, client_id);
  if (!quota) return {};
  if (buckets_.size() >= buckets_max) forget_full(now);
  const double most = quota->limit * burst_seconds_;
  const auto [found, fresh] = buckets_.try_emplace({quota->user.value_or(""), quota->client_id.value_or("")}, MutationBucket{most, now});
  MutationBucket& bucket = found->second;
  bucket.credit = std::min(most, bucket.credit + quota->limit * std::chrono::duration<double>(now - bucket.filled).count());
  bucket.filled = now;
  return {bucket, quota->limit, strict};
}

void MutationQuotas::forget_full(MonotonicTime now) {
  // After so long without a request a bucket with any credit left is full again, as a new one is.
  std::erase_if(buckets_, [&](const auto& entry) { return entry.second.credit >= 0 && std::chrono::duration<double>(now - entry.second.filled).count() > burst_seconds_; });
}

}  // namespace castellan::controller
