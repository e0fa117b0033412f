// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A server that has read the same file in another encoding knows another password. See common/base/latin1.h.

#include <atomic>

#include "auth/sasl/mechanism.h"
#include "common/base/latin1.h"

namespace castellan::sasl {
namespace {

struct Candidates {
  std::vector<Initiator> initiators;
  std::atomic<size_t> current = 0;
};

class CandidateAttempt final : public Attempt {
 public:
  CandidateAttempt(std::shared_ptr<Candidates> candidates, const std::string& host)
      : candidates_(std::move(candidates)),
        index_(candidates_->current),
        attempt_(candidates_->initiators[index_](host)) {}

  Result<std::optional<std::string>> step(std::string_view challenge) override { return attempt_->step(challenge); }

  bool switch_credentials() override {
    const size_t next = (index_ + 1) % candidates_->initiators.size();
    size_t expected = index_;  // another connection may have switched already
    candidates_->current.compare_exchange_strong(expected, next);
    return next != 0;
  }

 private:
  std::shared_ptr<Candidates> candidates_;
  size_t index_;
  std::unique_ptr<Attempt> attempt_;
};

}  // namespace

Initiator with_each_decoding(const LoginModule& module, const std::function<Initiator(const LoginModule&)>& make) {
  const auto candidates = std::make_shared<Candidates>();
  std::vector<config::ConfigMap> seen;
  for (const Decoding decoding : all_decodings) {
    LoginModule decoded = module;
    for (const char* key : {"username", "password"}) decoded.options[key] = decoded_as(decoding, module.option(key));
    if (std::ranges::contains(seen, decoded.options)) continue;
    seen.push_back(decoded.options);
    candidates->initiators.push_back(make(decoded));
  }
  return [candidates](const std::string& host) { return std::make_unique<CandidateAttempt>(candidates, host); };
}

}  // namespace castellan::sasl
