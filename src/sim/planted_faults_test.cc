// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A simulator that does not find a known mistake proves nothing by finding no other. Each planted fault has to be found, from seed 1 on, by a
// seed that is clean without it.

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <set>

#include "base/planted_fault.h"
#include "sim/run.h"

namespace castellan::sim {
namespace planted_faults_test {

// A run stops at the first find, so that all of them together look at a few thousand seeds. FAULT_SEEDS looks at fewer, or more.
uint64_t seeds_max() {
  const char* given = std::getenv("FAULT_SEEDS");
  return given ? std::strtoull(given, nullptr, 10) : 5000;
}

// The one that found it when its page was written.
uint64_t seed_on_page(const PlantedFault& fault) {
  std::ifstream file(CASTELLAN_SOURCE_DIR "/doc/planted-faults.md");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with(fmt::format("| {} | ", fault.name))) return std::strtoull(line.c_str() + line.rfind(" | ") + 3, nullptr, 10);
  }
  return 1;
}

std::vector<PlantedFault> simulated_faults() {
  std::vector<PlantedFault> faults;
  std::ranges::copy_if(planted_faults(), std::back_inserter(faults), [](const PlantedFault& fault) { return !fault.of_cluster(); });
  return faults;
}

// In another process, since some faults of the whole cluster end it by a signal.
bool crashes(Fault fault, const Options& options) {
  const pid_t pid = fork();
  if (pid == 0) {
    const ScopedFault planted(fault);
    run_seed(options);
    _exit(0);
  }
  int status = 0;
  return pid > 0 && waitpid(pid, &status, 0) == pid && status != 0;
}

class PlantedFaultFound : public testing::TestWithParam<PlantedFault> {};

TEST_P(PlantedFaultFound, by_a_seed_that_is_clean_without_it) {
  const Profile profile = GetParam().of_cluster() ? Profile::cluster : GetParam().of_transactions() ? Profile::transactions : GetParam().of_replicas() ? Profile::replicas : Profile::brief;
  for (uint64_t turn = 0; turn <= seeds_max(); ++turn) {
    // That one first: it spares the search until a change of the protocol gives the seeds other runs.
    const uint64_t seed = turn > 0 ? turn : std::min(seed_on_page(GetParam()), seeds_max());
    const auto violation = [&]() -> std::optional<Violation> {
      if (GetParam().fault == Fault::completion_reenters && crashes(GetParam().fault, {.seed = seed, .profile = profile})) return Violation{"crash", "the process has ended"};
      const ScopedFault fault(GetParam().fault);
      return run_seed({.seed = seed, .profile = profile}).violation;
    }();
    if (!violation || run_seed({.seed = seed, .profile = profile}).violation) continue;
    fmt::print("{}: seed {}: {}: {}\n", GetParam().name, seed, violation->checker, violation->what);
    return;
  }
  FAIL() << GetParam().name << ": not found within " << seeds_max() << " seeds. " << GetParam().sentence;
}

TEST(PlantedFaults, are_all_on_their_page) {
  std::ifstream file(CASTELLAN_SOURCE_DIR "/doc/planted-faults.md");
  std::set<std::string> rows, expected;
  for (std::string line; std::getline(file, line);) {
    if (!line.starts_with("| ") || line.starts_with("| Name ")) continue;
    rows.emplace(line, 0, line.find(" | ", line.find(" | ") + 1));  // without what found it
  }
  for (const PlantedFault& fault : simulated_faults()) expected.insert(fmt::format("| {} | {}", fault.name, fault.sentence));
  EXPECT_EQ(rows, expected);
}

INSTANTIATE_TEST_SUITE_P(Simulator, PlantedFaultFound, testing::ValuesIn(simulated_faults()), [](const auto& info) {
  std::string name(info.param.name);
  std::ranges::replace(name, '-', '_');
  return name;
});

}  // namespace planted_faults_test
}  // namespace castellan::sim
