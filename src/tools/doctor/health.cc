// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The partitions, disks and cordons of a running cluster: the findings of metadata/diagnosis, as the doctor's checks.

#include <thread>

#include "broker/tier/stall.h"
#include "metadata/balance/planner.h"
#include "metadata/diagnosis/diagnosis.h"
#include "metadata/diagnosis/history.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/observation.h"

namespace castellan::cli::doctor {
namespace {

using diagnosis::Effect;

std::string_view check_of(Effect effect) {
  switch (effect) {
    case Effect::no_quorum_leader: return "no-leader";
    case Effect::no_leader: return "offline-partitions";
    case Effect::refuses_writes: return "writes-refused";
    case Effect::under_min_isr: return "under-min-isr";
    case Effect::missing_listener: return "listener";
    case Effect::directory_offline: return "offline-directory";
    case Effect::directory_full:
    case Effect::directory_filling: return "disk-space";
    case Effect::creation_blocked:
    case Effect::cordoned: return "cordoned";
    case Effect::under_replicated:
    case Effect::reassignment_blocked:
    case Effect::reassigning: break;
  }
  return "under-replicated";
}

void report_finding(const diagnosis::Finding& found, Report& report) {
  const std::string partitions = describe_partitions(found);
  Finding finding{is_error(found.effect) ? Severity::error : Severity::warning, check_of(found.effect),
                  found.explanation.cause + (partitions.empty() ? "" : " " + partitions), found.explanation.remedy,
                  found.explanation.reason};
  if (found.effect == Effect::under_replicated) finding.remedy += " Restart no other broker meanwhile.";
  for (const TopicPartition& partition : found.partitions) finding.partitions.push_back(partition.text());
  report.add(std::move(finding));
}

void report_blocked_uploads(const Observation& observation, Report& report) {
  for (const auto& [key, partitions] : observation.blocked_uploads) {
    const auto* known = std::ranges::find(tier::block_texts, key.second, &tier::StallText::label);
    const bool is_known = known != tier::block_texts.end();
    report.add({Severity::warning, "uploads-blocked",
                fmt::format("Broker {} cannot upload or offload {}: {}", key.first, balance::first_names(partitions),
                            is_known ? known->explanation : key.second),
                "That broker's log has the details. See doc/operations/runbooks/remote-storage.md",
                is_known ? known->label : diagnosis::reason::unknown, partitions});
  }
}

void report_slow_syncs(const Observation& observation, Report& report) {
  for (const auto& [directory, mean] : observation.slow_syncs) {
    report.warning("slow-syncs",
                   fmt::format("The disk of {} on broker {} is too slow for its load. Its recent syncs took {} on "
                               "average, and each committed record waits for them",
                               directory.second, directory.first, mean),
                   "Use a faster disk or larger batches, or move partitions away. See "
                   "doc/operations/runbooks/slow-syncs.md");
  }
}

struct Examination {
  Observation observation;
  diagnosis::Diagnosis diagnosis;
};

// It observes a second time if that can tell a stalled copy from a slow one, or an offline replica from a new one.
Result<Examination> examine_health(client::admin::Admin& admin, const UnreachableBrokers& unreachable,
                                   bool lacks_quorum_leader) {
  diagnosis::History history;
  const auto examine = [&](MonotonicTime time) -> Result<Examination> {
    TRY(Observation observation, observe_cluster(admin, unreachable));
    observation.cluster.lacks_quorum_leader = lacks_quorum_leader;
    history.observe(observation.cluster, time);
    diagnosis::Diagnosis found = diagnose(observation.cluster);
    // The check that has asked the quorum reports it.
    std::erase_if(found.findings, [](const auto& finding) { return finding.effect == Effect::no_quorum_leader; });
    return Examination{std::move(observation), std::move(found)};
  };
  TRY(Examination first, examine(MonotonicTime{}));
  if (!first.diagnosis.is_provisional) return first;
  std::this_thread::sleep_for(diagnosis::confirmation_time);
  return examine(MonotonicTime{} + diagnosis::confirmation_time);
}

}  // namespace

void report_incomplete(std::string_view what, const Error& error, const client::admin::Admin& admin, Report& report) {
  report.warning(
      "incomplete",
      fmt::format("{} could not be checked: {}", what, admin.trouble().empty() ? error.message : admin.trouble()),
      error.code == ErrorCode::REQUEST_TIMED_OUT
          ? "Check that the nodes are running and that the quorum has a leader, or raise --timeout-ms"
          : "Use a principal with Describe and DescribeConfigs on the cluster and on all topics, or raise "
            "--timeout-ms");
}

void report_lost_quorum(Report& report) {
  const diagnosis::Diagnosis found = diagnosis::diagnose({.lacks_quorum_leader = true});
  for (const diagnosis::Finding& finding : found.findings) report_finding(finding, report);
}

void check_health(client::admin::Admin& admin, const UnreachableBrokers& unreachable, bool lacks_quorum_leader,
                  Report& report) {
  const auto examined = examine_health(admin, unreachable, lacks_quorum_leader);
  if (!examined) return report_incomplete("The topics", examined.error(), admin, report);
  for (const diagnosis::Finding& finding : examined->diagnosis.findings) report_finding(finding, report);
  report_blocked_uploads(examined->observation, report);
  report_slow_syncs(examined->observation, report);
  for (const auto& [what, error] : examined->observation.gaps) report_incomplete(what, error, admin, report);
}

void check_health_through_node(const Subject& subject, Report& report) {
  if (!subject.own_address || !subject.to_brokers) return;
  client::admin::Admin admin({.bootstrap = {*subject.own_address},
                              .client_id = "castellan-doctor",
                              .timeout = subject.timeout,
                              .one_attempt = subject.timeout,
                              .make_transport = *subject.to_brokers});
  // A node needs no right to describe the cluster, so a gap is no finding here.
  const auto examined = examine_health(admin, subject.unreachable_brokers, subject.lacks_quorum_leader);
  if (!examined) return;
  report_blocked_uploads(examined->observation, report);
  report_slow_syncs(examined->observation, report);
  for (const diagnosis::Finding& finding : examined->diagnosis.findings) {
    // check_capacity() and check_brokers() report these.
    const bool is_own_disk =
        check_of(finding.effect) == "disk-space" && finding.explanation.broker == subject.config.node_id;
    if (!is_own_disk && finding.effect != Effect::missing_listener) report_finding(finding, report);
  }
}

}  // namespace castellan::cli::doctor
