// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How long a simulated quorum of three is without an active controller when it loses its leader, in milliseconds of simulated time, once for
// each time that it does. Fewer times than asked for: there was none within a minute.

#pragma once

#include <cstdint>
#include <vector>

namespace castellan::sim {

// The leader's process ends. The quorum is quiet, so all logs are equal.
std::vector<double> times_after_crash_ms(uint64_t seed, int count);

// The leader is cut off, both ways, while clients write: some of what it wrote last has reached one voter only. It comes back later.
std::vector<double> times_after_cut_ms(uint64_t seed, int count);

// The leader is told to end: until it has, and another one is active.
std::vector<double> times_of_clean_stop_ms(uint64_t seed, int count);

}  // namespace castellan::sim
