// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: what the seeds of a test of correct clients have found, and how far they have come. All seeds run, so a
// failure lists each broken promise with its first seed. FUZZ_SEEDS sets the number of seeds, and FUZZ_SEED runs one.
// One thread.

#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace castellan::runtime {

class Findings {
 public:
  // Calls `run(seed, findings)` for each seed.
  template <class Run>
  static Findings of_seeds(uint64_t seeds, const Run& run) {
    const char* only = std::getenv("FUZZ_SEED");
    const char* given = only ? only : std::getenv("FUZZ_SEEDS");
    const uint64_t last = given ? std::stoull(given) : seeds;
    Findings findings;
    for (findings.seed_ = only ? last : 1; findings.seed_ <= last; ++findings.seed_) {
      findings.has_failed_ = false;
      run(findings.seed_, findings);
    }
    return findings;
  }

  void count(const std::string& event) { ++counts_[event]; }
  // Keeps only a seed's first failure, because later ones may follow from it.
  void fail(const std::string& broken_promise) {
    if (!std::exchange(has_failed_, true)) failures_[broken_promise].push_back(seed_);
  }
  bool has_failed() const { return has_failed_; }

  // Expects no failure, and that each of `events` has happened often enough for that to mean something.
  void expect_none_after(const std::vector<std::string>& events) {
    for (const auto& [broken_promise, seeds] : failures_)
      ADD_FAILURE() << broken_promise << ": " << seeds.size() << " seed(s), first FUZZ_SEED=" << seeds.front();
    if (std::getenv("FUZZ_SEED")) return;
    for (const std::string& event : events) EXPECT_GT(counts_[event], 10U) << event;
  }

 private:
  uint64_t seed_ = 0;
  bool has_failed_ = false;
  std::map<std::string, size_t> counts_;
  std::map<std::string, std::vector<uint64_t>> failures_;
};

}  // namespace castellan::runtime
