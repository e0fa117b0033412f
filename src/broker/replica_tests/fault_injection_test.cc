// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Exhaustive fault injection (broker/testing/test_storage_workload.h): for each workload, each file operation fails in
// turn. INJECTION_SEEDS=N runs that many workloads; FULL=1 runs 24, and ends each run in all three ways.
// INJECTION="SEED ERRNO OPERATION PERSISTENT ENDING" repeats one run, with the broker's log.

#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <cstdlib>
#include <sstream>

#include "broker/testing/test_storage_workload.h"
#include "common/base/planted_fault.h"

namespace castellan::broker {
namespace fault_injection_test {

class FaultInjection : public testing::Test {
 protected:
  FaultInjection() { spdlog::set_level(spdlog::level::off); }
  ~FaultInjection() override { spdlog::set_level(level_); }

  // The first violation with the run that shows it; empty when there is none.
  std::string explore(uint64_t seed, int error, Fault fault = Fault::none) {
    const size_t operations = run_storage_workload(seed, {.error = error}, Ending::kill).operations;
    for (size_t at = 0; at <= operations; ++at) {
      for (size_t variant = 0; variant < (full_ ? 6 : 2); ++variant) {
        const Injection injection{.error = error, .at = at, .persistent = variant % 2 == 1};
        const auto ending = static_cast<Ending>((at + variant / 2 + (error == 0 ? seed + variant : 0)) % 3);
        ++runs_;
        const auto violation = [&] {
          const ScopedFault scope(fault);
          return run_storage_workload(seed, injection, ending).violation;
        }();
        if (violation.empty()) continue;
        if (fault != Fault::none && !run_storage_workload(seed, injection, ending).violation.empty()) continue;
        return fmt::format("INJECTION='{} {} {} {:d} {}': {}", seed, error, at, injection.persistent,
                           static_cast<int>(ending), violation);
      }
    }
    return {};
  }

  void expect_none(int error) {
    const char* given = std::getenv("INJECTION_SEEDS");
    const uint64_t usual = full_ ? 24 : 4;
    const uint64_t seeds = given ? std::strtoull(given, nullptr, 10) : usual;
    for (uint64_t seed = 1; seed <= seeds; ++seed) EXPECT_EQ(explore(seed, error), "");
    EXPECT_GT(runs_, 10 * seeds);
    fmt::print("{} runs\n", runs_);
  }

  const bool full_ = std::getenv("FULL") != nullptr;
  const spdlog::level::level_enum level_ = spdlog::get_level();
  size_t runs_ = 0;
};

TEST_F(FaultInjection, of_one_operation) {
  const char* given = std::getenv("INJECTION");
  std::istringstream words(given ? given : "1 28 0 1 0");
  uint64_t seed = 0;
  Injection injection;
  int ending = 0;
  ASSERT_TRUE(words >> seed >> injection.error >> injection.at >> injection.persistent >> ending);
  if (given) spdlog::set_level(spdlog::level::info);
  EXPECT_EQ(run_storage_workload(seed, injection, static_cast<Ending>(ending)).violation, "");
}

TEST_F(FaultInjection, of_nothing) {
  for (uint64_t seed = 1; seed <= 100; ++seed) EXPECT_EQ(explore(seed, 0), "");
}
TEST_F(FaultInjection, of_a_full_disk) { expect_none(ENOSPC); }
TEST_F(FaultInjection, of_the_descriptor_limit) { expect_none(EMFILE); }
TEST_F(FaultInjection, of_a_disk_error) { expect_none(EIO); }

struct Planted {
  Fault fault;
  int error;
  uint64_t first_seed;  // the one that found it last, which only saves time
};

class PlantedStorageFault : public FaultInjection, public testing::WithParamInterface<Planted> {};

TEST_P(PlantedStorageFault, is_found_by_a_run_that_is_clean_without_it) {
  const auto [fault, error, first_seed] = GetParam();
  std::string found;
  for (uint64_t seed = first_seed; found.empty() && seed < first_seed + (error == 0 ? 5000 : 24); ++seed)
    found = explore(seed, error, fault);
  EXPECT_NE(found, "");
  fmt::print("{}: {}\n", name_of(fault), found);
}

const Planted planted_storage_faults[] = {
    {Fault::failed_append_kept, ENOSPC, 4},          {Fault::aborted_entry_dropped, ENOSPC, 20},
    {Fault::retention_needs_space, ENOSPC, 2},       {Fault::offline_log_not_reopened, ENOSPC, 1},
    {Fault::offline_replica_not_deleted, ENOSPC, 1}, {Fault::compaction_without_backoff, ENOSPC, 1},
    {Fault::compaction_ends_on_shortage, EMFILE, 5}, {Fault::failed_flush_not_retried, ENOSPC, 3},
    {Fault::failed_sync_trusted, ENOSPC, 2},         {Fault::empty_epoch_kept, 0, 600}};

INSTANTIATE_TEST_SUITE_P(Injection, PlantedStorageFault, testing::ValuesIn(planted_storage_faults),
                         [](const auto& info) {
                           std::string name(name_of(info.param.fault));
                           std::ranges::replace(name, '-', '_');
                           return name;
                         });

}  // namespace fault_injection_test
}  // namespace castellan::broker
