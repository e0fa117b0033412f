// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/log_comparison.h"

#include <gtest/gtest.h>

namespace castellan::controller {
namespace log_comparison_test {

using enum RecoveryMode;
using State = Candidate::State;

// Without `earlier`, a log that starts its last epoch above 0 is the report of a broker that sends no history.
Candidate log(int32_t epoch, int64_t end, int64_t epoch_start = 0, std::vector<wire::EpochStart> earlier = {}) {
  return {.state = State::reported,
          .log = {{epoch, epoch_start, end}, {.earlier_epochs = std::move(earlier)}},
          .is_electable = true};
}
Candidate emptied(int32_t epoch, int64_t end) { return log(-1, end, 0, {{epoch, end}}); }
Candidate committed(int64_t high_watermark, Candidate candidate) {
  candidate.log.history.high_watermark = high_watermark;
  return candidate;
}
Candidate incomplete(Candidate candidate) {
  candidate.log.history.is_incomplete = true;
  return candidate;
}
Candidate fenced(Candidate candidate) {
  candidate.is_electable = false;
  return candidate;
}
Candidate damaged(Candidate candidate) {
  candidate.is_damaged = true;
  return candidate;
}
Candidate member(Candidate candidate) {
  candidate.is_in_unverified_elr = true;
  return candidate;
}
Candidate down(Candidate candidate) {
  candidate.is_down = true;
  return fenced(candidate);
}
const Candidate starting{.state = State::absent, .is_expected = true};
const Candidate empty = log(-1, 0);
const Candidate absent{.state = State::absent};
const Candidate unregistered{.state = State::absent, .is_unregistered = true};
const Candidate pending{.state = State::pending, .is_electable = true};
const Candidate silent{.state = State::silent, .is_electable = true};
const Candidate replaced{.state = State::replaced, .is_electable = true};

Verdict elect(int32_t id) { return {Verdict::Action::elect, NodeId{id}}; }
Verdict clean(int32_t id) { return {Verdict::Action::elect, NodeId{id}, true}; }
Verdict wait(int32_t id) { return {Verdict::Action::wait, NodeId{id}}; }
Verdict manual(int32_t id) { return {Verdict::Action::wait_for_operator, NodeId{id}}; }
Verdict timed(int32_t id) { return {Verdict::Action::wait_until_timeout, NodeId{id}}; }

constexpr int32_t none = -1;
constexpr int forever = 1'000'000;

struct Case {
  const char* name;
  RecoveryMode mode;
  std::vector<Candidate> replicas;  // brokers 1, 2, 3
  int32_t last_leader;
  int waited_seconds;  // the timeout is 30
  Verdict expected;
};

// clang-format off
const Case cases[] = {
  {"the longest log wins",               safe, {log(4, 90), log(4, 100), log(4, 80)},       3, 0, elect(2)},
  {"a later epoch beats a longer log",   safe, {log(3, 200), log(4, 90, 80, {{3, 0}}), log(3, 80)}, 3, 0, elect(2)},
  {"the last leader wins a tie",         safe, {log(4, 90), log(4, 90), log(4, 90)},        3, 0, elect(3)},
  {"the preferred replica comes next",   safe, {log(4, 90), log(4, 90), replaced},          3, 0, elect(1)},
  {"an intact log wins a tie",           safe, {log(4, 90), damaged(log(4, 90))},           2, 0, elect(1)},
  {"an unfenced broker wins a tie",      safe, {log(4, 90), fenced(log(4, 90))},            2, 0, elect(1)},
  {"a damaged log beats a shorter one",  safe, {log(4, 80), damaged(log(4, 90))},           1, 0, elect(2)},
  {"a divergent former leader loses",    safe, {log(5, 130, 100), log(4, 120)},             2, 0, elect(2)},
  {"a later epoch may extend the log",   safe, {log(5, 130, 120, {{4, 0}}), log(4, 120)},   2, 0, elect(1)},
  {"retention has emptied the best log", safe, {log(3, 50), emptied(4, 100), log(4, 90)},   1, 0, elect(2)},
  {"without an epoch it proves nothing", safe, {log(-1, 100), log(4, 90)},                  2, 0, manual(2)},
  {"so an equally long log beats it",    safe, {log(-1, 90), log(4, 90), replaced},         3, 0, elect(2)},
  {"unless no log has records",          safe, {log(-1, 100), emptied(4, 90), replaced},    3, 0, elect(1)},
  {"retention has emptied a stale log",  safe, {log(-1, 50), log(4, 90)},                   1, 0, elect(2)},
  {"or an abandoned one",                safe, {emptied(3, 100), log(4, 90)},               2, 0, elect(2)},
  {"which loses beside a new disk too",  safe, {emptied(3, 100), log(4, 90), replaced},     3, 0, elect(2)},
  {"deleted offsets are not used again", safe, {emptied(4, 100), log(4, 90)},               2, 0, elect(1)},
  {"nor are those of the last leader",   safe, {emptied(3, 100), log(4, 90)},               1, 0, elect(1)},
  {"an emptied last epoch beats a tail", safe, {emptied(9, 85), log(4, 88)},                1, 0, elect(1)},
  {"also that of a follower",            safe, {emptied(9, 85), log(4, 88), replaced},      3, 0, elect(1)},
  {"but not more of the same epoch",     safe, {emptied(9, 85), log(9, 88)},                1, 0, elect(2)},
  {"and not after a known loss",         safe, {incomplete(emptied(9, 85)), log(4, 88)},    1, 0, elect(2)},
  {"nor a committed tail",               safe, {emptied(9, 85), committed(88, log(4, 88))}, 1, 0, elect(2)},
  {"an earlier epoch may be abandoned",  safe, {emptied(8, 85), log(4, 88)},                1, 0, elect(2)},
  {"an only replica does not wait",      safe, {log(4, 90)},                                1, 0, elect(1)},

  {"the last leader is awaited",         safe, {log(4, 90), log(4, 90), absent},            3, forever, wait(3)},
  {"and so is its report",               safe, {log(4, 90), log(4, 90), pending},           3, forever, wait(3)},
  {"another replica is awaited",         safe, {absent, log(4, 90), log(4, 80)},            3, 29, timed(1)},
  {"until the timeout",                  safe, {absent, log(4, 90), log(4, 80)},            3, 30, elect(2)},
  {"an unregistered broker is not",      safe, {unregistered, log(4, 90), log(4, 80)},      3, 0, elect(2)},
  {"unless it has led last",             safe, {unregistered, log(4, 90), log(4, 80)},      1, forever, wait(1)},
  {"or may have the only copy",          safe, {unregistered, log(4, 90), replaced},        3, forever, wait(1)},
  {"a starting broker is awaited",       safe, {pending, log(4, 90), log(4, 80)},           3, 299, timed(1)},
  {"for ten timeouts",                   safe, {pending, log(4, 90), log(4, 80)},           3, 300, elect(2)},
  {"a log that is known to be better",   safe, {fenced(log(4, 90)), log(4, 80)},            2, forever, wait(1)},
  {"an unused partition times out",      safe, {absent, empty, empty},                      3, 30, elect(3)},
  {"an unknown last leader",             safe, {absent, log(4, 90), log(4, 80)},            none, forever, wait(1)},
  {"may be one that cannot report",      safe, {silent, log(4, 90), log(4, 80)},            none, forever, wait(1)},
  {"or has reported with all others",    safe, {log(4, 70), log(4, 90), log(4, 80)},        none, 0, elect(2)},

  {"a new disk loses",                   safe, {log(0, 1), empty, replaced},                3, 0, elect(1)},
  {"a new disk loses to an unused log",  safe, {replaced, empty, replaced},                 3, 0, elect(2)},
  {"a new disk is not awaited",          safe, {log(4, 90), fenced(replaced)},              2, 0, elect(1)},
  {"others are, beside a new disk",      safe, {log(4, 90), absent, replaced},              3, forever, wait(2)},
  {"and beside a log with a known loss", safe, {log(4, 90), absent, incomplete(log(4, 9))}, 3, forever, wait(2)},
  {"a new disk never wins by a timeout", safe, {absent, replaced, replaced},                3, forever, wait(1)},
  {"nor does an empty log beside it",    safe, {absent, empty, replaced},                   3, forever, wait(1)},
  {"all disks are new",                  safe, {replaced, replaced, replaced},              3, 0, elect(3)},

  {"a divergence before the last epoch", safe, {log(6, 40, 30, {{4, 0}, {5, 10}}), log(4, 20)},            2, 0, elect(2)},
  {"a contradiction without a judge",    safe, {log(5, 30, 10), log(4, 20), replaced},                     3, 0, manual(2)},
  {"a commit of the later epoch ends it", safe, {committed(11, log(5, 15, 10)), log(4, 20), replaced},     3, 0, elect(1)},
  {"so does the last leader's epoch",    safe, {log(9, 15, 10), log(4, 20), replaced},                     3, 0, elect(1)},
  {"and an operator",                    forced, {log(5, 30, 10), log(4, 20), replaced},                   3, 0, elect(1)},
  {"a stale log below the watermark",    safe, {committed(50, log(5, 60, 50)), log(2, 20), replaced},      3, 0, elect(1)},
  {"a commit beyond the last leader",    safe, {log(5, 30, 10, {{4, 0}}), committed(20, log(4, 20)), log(4, 5)}, 3, 0, manual(2)},
  {"an abandoned commit does not count", safe, {committed(90, log(4, 90)), log(5, 30, 10)},                2, 0, elect(2)},
  {"nor does one of a later epoch",      safe, {committed(15, log(5, 15, 10)), log(4, 20)},                2, 0, manual(2)},
  {"also before its last epoch",         safe, {committed(40, log(6, 40, 30, {{4, 0}, {5, 10}})), log(4, 20)}, 2, 0, manual(2)},
  {"a commit that continues the log",    safe, {committed(40, log(6, 40, 30, {{4, 0}, {5, 20}})), log(4, 20)}, 2, 0, elect(1)},
  {"the last leader's own lost epoch",   safe, {committed(15, log(9, 15, 10)), log(4, 20)},                2, 0, elect(1)},
  {"no history, no proof",               safe, {log(6, 40, 30), log(4, 20)},                               2, 0, manual(2)},
  {"another report has the proof",       safe, {log(6, 40, 30), log(4, 20), log(6, 35, 30, {{4, 0}})},     2, 0, elect(1)},

  {"a silent last leader is elected",    safe, {log(4, 90), absent, silent},                3, 0, elect(3)},
  {"when it is unfenced",                safe, {log(4, 90), log(4, 90), fenced(silent)},    3, forever, wait(3)},
  {"a silent replica is not awaited",    safe, {silent, log(4, 90), log(4, 90)},            3, 0, elect(3)},
  {"a silent last leader's new disk",    safe, {log(4, 80), log(4, 90), replaced},          none, 0, elect(2)},
  {"a silent replica may have more",     safe, {silent, log(4, 90), replaced},              3, forever, manual(1)},
  {"one silent replica can have all",    safe, {silent, empty, replaced},                   3, 0, elect(1)},
  {"two of them cannot be compared",     safe, {silent, silent, replaced},                  none, forever, manual(1)},

  {"all have reported",                  unclean, {log(4, 80), log(4, 90)},                 none, 0, elect(2)},
  {"reports are awaited",                unclean, {log(4, 80), pending},                    none, 4, timed(2)},
  {"absent brokers are awaited",         unclean, {log(4, 80), log(4, 90), absent},         3, 4, timed(3)},
  {"for five seconds",                   unclean, {log(4, 80), log(4, 90), absent},         3, 5, elect(2)},
  {"unregistered ones are not",          unclean, {empty, empty, unregistered},             3, 0, elect(1)},
  {"a better log is awaited",            unclean, {log(4, 80), fenced(log(4, 90))},         2, 4, timed(2)},
  {"for five seconds too",               unclean, {log(4, 80), fenced(log(4, 90))},         2, 5, elect(1)},
  {"so is an emptied one",               unclean, {fenced(emptied(9, 85)), log(4, 88)},     1, 4, timed(1)},
  {"a new disk waits longer",            unclean, {absent, replaced},                       2, 29, timed(1)},
  {"but wins at last",                   unclean, {absent, replaced},                       2, 30, elect(2)},
  {"silent brokers do not wait",         unclean, {absent, silent, silent},                 none, 0, elect(2)},
  {"silence beats an empty log",         unclean, {empty, replaced, silent},                none, 0, elect(3)},
  {"nobody can lead",                    unclean, {absent, fenced(log(4, 90))},             none, forever, wait(none)},

  {"an operator waits for nobody",       forced, {log(4, 80), log(4, 90), absent},          3, 0, elect(2)},
  {"and gets records if possible",       forced, {replaced, log(0, 1), pending},            3, 0, elect(2)},
  {"a fenced log outdates no other",     forced, {fenced(emptied(9, 100)), emptied(4, 100), log(4, 90)}, 1, 0, elect(2)},
  {"and promotes no stale copy",         forced, {fenced(log(9, 95)), log(-1, 50), log(4, 90)}, 1, 0, elect(3)},
  {"or a new disk",                      forced, {replaced, absent},                        2, 0, elect(1)},

  {"a member needs nobody who is down",  safe,    {member(log(4, 90)), absent, absent},     3, 0, clean(1)},
  {"one that has reported more gets a timeout", safe, {member(log(4, 90)), down(log(4, 99))}, 2, 0, timed(2)},
  {"and no more",                        safe,    {member(log(4, 90)), down(log(4, 99))},   2, 30, clean(1)},
  {"unless its records are committed",   safe,    {member(log(4, 90)), down(committed(91, log(4, 99)))}, 2, forever, wait(2)},
  {"an equal log that is down gets none", safe,   {member(log(4, 90)), down(committed(90, log(4, 90)))}, 2, 0, clean(1)},
  {"but no other log replaces it",       safe,    {down(member(log(4, 90))), log(4, 99)},   1, forever, wait(1)},
  {"nor a member with a known loss",     safe,    {member(incomplete(log(4, 90))), log(4, 99)}, 1, forever, wait(1)},
  {"an equal log leaves it the leader",  safe,    {log(4, 90), member(log(4, 90))},         2, 0, clean(2)},
  {"a log that extends it wins",         safe,    {log(4, 99), member(log(4, 90))},         2, 0, clean(1)},
  {"one that contradicts it loses",      safe,    {log(5, 99, 80), member(log(4, 90))},     2, 0, clean(2)},
  {"the longer member decides that",     safe,    {log(5, 99, 80, {{4, 0}}), member(log(4, 80)), member(log(4, 90))},
                                                                                            2, 0, clean(3)},
  {"or a high watermark",                safe,    {log(5, 99, 80, {{4, 0}}), member(log(4, 80)), committed(90, log(4, 90))},
                                                                                            2, 0, clean(3)},
  {"an emptied member beats an old log", safe,    {log(4, 120), member(emptied(6, 100))},   2, 0, clean(2)},
  {"a running broker is awaited",        safe,    {pending, member(log(4, 90))},            2, 299, timed(1)},
  {"for ten timeouts",                   safe,    {pending, member(log(4, 90))},            2, 300, clean(2)},
  {"a starting one too",                 safe,    {starting, member(log(4, 90))},           2, 29, timed(1)},
  {"and a better log that is fenced",    safe,    {fenced(log(4, 99)), member(log(4, 90))}, 2, 29, timed(1)},
  {"both for one timeout",               safe,    {fenced(log(4, 99)), member(log(4, 90)), starting}, 2, 30, clean(2)},
  {"a silent member has not crashed",    safe,    {pending, member(silent)},                1, 0, clean(2)},
  {"a member makes an election clean",   unclean, {pending, member(log(4, 90))},            2, 5, clean(2)},
  {"also a forced one",                  forced,  {pending, member(log(4, 90))},            2, 0, clean(2)},
  {"but only if it runs",                forced,  {log(4, 80), member(absent)},             2, 0, elect(1)},
};
// clang-format on

TEST(LogComparison, follows_its_table) {
  for (const Case& each : cases) {
    Comparison comparison{.candidates = each.replicas,
                          .last_leader = NodeId{each.last_leader},
                          .leader_epoch = 10,
                          .mode = each.mode,
                          .waited = std::chrono::seconds(each.waited_seconds),
                          .timeout = std::chrono::seconds(30)};
    for (int32_t id = 1; Candidate& candidate : comparison.candidates) candidate.id = NodeId{id++};
    const Verdict verdict = compare_logs(comparison);
    EXPECT_EQ(verdict.action, each.expected.action) << each.name;
    EXPECT_EQ(verdict.broker.value, each.expected.broker.value) << each.name;
    EXPECT_EQ(verdict.is_clean, each.expected.is_clean) << each.name;
  }
}

}  // namespace log_comparison_test
}  // namespace castellan::controller
