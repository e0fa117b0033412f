// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What is read off a node at the moment when its metrics are asked for: the process, the metadata, the quorum. Names: doc/reference/metrics.md.

#include <dirent.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <limits>

#include "common/base/check.h"
#include "metadata/image/image.h"
#include "server/node/observability.h"

namespace castellan::node {

namespace {

double resident_bytes() {
  std::ifstream file("/proc/self/statm");
  double total = 0, resident = 0;
  file >> total >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

double open_descriptors() {
  DIR* directory = ::opendir("/proc/self/fd");
  if (!directory) return -1;
  int count = 0;
  while (::readdir(directory)) ++count;
  ::closedir(directory);
  return count - 3;  // ".", ".." and the one that reads
}

}  // namespace

void Observability::read_process(metrics::Readings& to) const {
  to.gauge("process_resident_memory_bytes", "Memory of the process that is in use.", resident_bytes());
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) { return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6; };
  to.counter("process_cpu_seconds_total", "Processor time used.", seconds(usage.ru_utime) + seconds(usage.ru_stime));
  to.gauge("process_start_time_seconds", "When the node started, in seconds since 1970.", static_cast<double>(started_wall_.milliseconds) / 1000);
  to.gauge("process_open_fds", "Open file descriptors.", open_descriptors());
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  to.gauge("process_max_fds", "Most open file descriptors.", static_cast<double>(limit.rlim_cur));
  to.gauge("castellan_uptime_seconds", "Time since the node started.",
           std::chrono::duration<double>(parts_->clock.monotonic() - started_).count());
}

void Observability::read_metadata(metrics::Readings& to) const {
  const auto view = parts_->metadata->view();
  const auto image = parts_->metadata->image();
  to.gauge("kafka_controller_kafkacontroller_activecontrollercount", "1 on the active controller, 0 elsewhere.", view.active ? 1 : 0);
  int fenced = 0, active = 0, leaving = 0;
  for (const auto& [id, broker] : image->cluster.brokers) {
    const bool leaves = broker.in_controlled_shutdown && !broker.fenced;
    if (broker.fenced) ++fenced;
    else ++active;
    leaving += leaves;
    to.gauge("kafka_controller_kafkacontroller_brokerregistrationstate", "10 for a fenced broker, 20 for one that is leaving, 30 for an active one.",
             broker.fenced ? 10 : leaves ? 20 : 30, {{"broker", fmt::format("{}", id)}});
  }
  to.gauge("kafka_controller_kafkacontroller_activebrokercount", "Registered brokers that are not fenced.", active);
  to.gauge("kafka_controller_kafkacontroller_fencedbrokercount", "Registered brokers that are fenced.", fenced);
  for (const char* name : {"kafka_controller_kafkacontroller_controlledshutdownbrokercount", "castellan_leaving_brokers"}) {
    to.gauge(name, "Brokers that are handing their leaderships over.", leaving);
  }
  if (view.active) read_heartbeats(*image, to);
  to.gauge("kafka_controller_kafkacontroller_newactivecontrollerscount", "Elections of another controller that this node has seen since its start.",
           static_cast<double>(view.leaders_elected));
  to.gauge("kafka_controller_kafkacontroller_globaltopiccount", "Topics.", static_cast<double>(image->topics.by_id.size()));
  to.gauge("kafka_controller_kafkacontroller_globalpartitioncount", "Partitions.", static_cast<double>(image->topics.partition_count));
  to.gauge("kafka_controller_kafkacontroller_offlinepartitionscount", "Partitions without a leader.", static_cast<double>(image->topics.leaderless.size()));
  to.gauge("kafka_controller_kafkacontroller_preferredreplicaimbalancecount", "Partitions led by another than their first replica.",
           static_cast<double>(image->topics.imbalanced.size()));
  to.gauge("castellan_reassigning_partitions", "Partitions whose replicas are being moved.", static_cast<double>(image->topics.reassigning.size()));
  // The node stops at the first record that it cannot apply, so while it answers there was none.
  to.counter("kafka_controller_kafkacontroller_metadataerrorcount", "Metadata records that could not be applied.", 0);
  to.gauge("kafka_controller_kafkacontroller_lastappliedrecordoffset", "Offset of the last record in the published image.",
           static_cast<double>(image->last_offset.value));
  to.gauge("kafka_controller_kafkacontroller_lastcommittedrecordoffset", "Offset of the last record that this node knows to be committed.",
           static_cast<double>(view.high_watermark.value - 1));
  to.gauge("kafka_controller_kafkacontroller_lastappliedrecordtimestamp", "Its timestamp, in milliseconds since 1970.",
           static_cast<double>(image->last_timestamp.milliseconds));
  to.gauge("kafka_controller_kafkacontroller_lastappliedrecordlagms", "How long ago the record was written that this node last applied; the active controller's is 0.",
           view.active || image->last_timestamp.milliseconds < 0
               ? 0
               : static_cast<double>(std::max<int64_t>(0, parts_->clock.wall().milliseconds - image->last_timestamp.milliseconds)));
  to.gauge("kafka_server_metadataloader_currentmetadataversion", "The finalized metadata.version as a level.",
           image->features.metadata_version ? image->features.metadata_version->level() : -1);
  to.gauge("castellan_metadata_standstill_seconds", "Time since the committed end of the metadata last moved; an idle quorum moves it every half second.",
           std::chrono::duration<double>(parts_->clock.monotonic() - view.advanced).count());
}

void Observability::read_heartbeats(const image::Image& image, metrics::Readings& to) const {
  const Duration session = parts_->config->milliseconds("broker.session.timeout.ms");
  const MonotonicTime now = parts_->clock.monotonic();
  const auto times = parts_->metadata->heartbeat_times();
  for (const auto& [id, broker] : image.cluster.brokers) {
    const auto last = times.find(id);
    const Duration silence = last == times.end() ? session : std::min(now - last->second, session);
    to.gauge("kafka_controller_kafkacontroller_timesincelastheartbeatreceivedms", "Since the broker's last heartbeat; a session at most.",
             std::chrono::duration<double, std::milli>(silence).count(), {{"broker", fmt::format("{}", id)}});
  }
}

Observability::Usage Observability::usage_of_this_thread() const {
  timespec used{};
  CHECK(::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used) == 0, "a thread has no clock");
  return {parts_->clock.monotonic(), std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec)};
}

// Pages are made on the raft thread.
double Observability::raft_idle_ratio() {
  const Usage now = usage_of_this_thread();
  const Usage before = std::exchange(raft_usage_, now);
  if (now.at <= before.at) return 1;
  return std::clamp(1 - std::chrono::duration<double>(now.processor - before.processor) / (now.at - before.at), 0.0, 1.0);
}

void Observability::read_quorum(metrics::Readings& to) {
  if (!report_) return;
  const auto& report = *report_;
  for (const char* state : quorum::replica_states) {
    to.gauge("kafka_server_raftmetrics_current_state", "1 for the state of this replica.", report.state == state ? 1 : 0, {{"current_state", state}});
  }
  to.gauge("kafka_server_raftmetrics_current_leader", "Node id of the leader, -1 for none.", report.leader.value);
  to.gauge("kafka_server_raftmetrics_current_vote", "Node id that this replica voted for in this epoch, -1 for none.", report.voted_for.value);
  to.gauge("kafka_server_raftmetrics_current_vote_directory_id", "1 for the directory id that this replica voted for in this epoch, zeros for none.", 1,
           {{"current_vote_directory_id", report.voted_directory.value.text()}});
  to.gauge("kafka_server_raftmetrics_current_epoch", "Epoch of the quorum.", report.epoch.value);
  to.gauge("kafka_server_raftmetrics_high_watermark", "End of what is committed of the metadata log.", static_cast<double>(report.high_watermark.value));
  to.gauge("kafka_server_raftmetrics_log_end_offset", "End of this replica's metadata log.", static_cast<double>(report.log_end.value));
  to.gauge("kafka_server_raftmetrics_log_end_epoch", "Epoch of its last record.", report.log_end_epoch.value);
  to.gauge("castellan_metadata_log_start_offset", "Start of this replica's metadata log.", static_cast<double>(report.log_start.value));
  to.gauge("kafka_server_raftmetrics_number_of_voters", "Voters of the quorum.", static_cast<double>(report.voters));
  to.gauge("kafka_server_raftmetrics_uncommitted_voter_change", "1 on the leader while a change of the voters is under way.", report.changes_voters ? 1 : 0);
  for (const char* name : {"kafka_controller_kafkacontroller_ignoredstaticvoters", "kafka_server_brokermetadatametrics_ignored_static_voters"}) {
    to.gauge(name, "1 when controller.quorum.voters is set although the voters in the metadata log count.", report.ignores_static_voters ? 1 : 0);
  }
  to.gauge("kafka_server_raftmetrics_number_of_observers", "Observers that the leader has heard of; 0 elsewhere.", static_cast<double>(report.observers));
  to.gauge("kafka_server_raftmetrics_number_unknown_voter_connections", "Always 0: a voter is added with its address.", 0);
  to.gauge("kafka_server_raftmetrics_append_records_rate", "Records a second that this node appended as leader, in the last half minute to minute.", report.appended_per_second);
  to.gauge("kafka_server_raftmetrics_fetch_records_rate", "Records a second that this node fetched, in the last half minute to minute.", report.fetched_per_second);
  const auto latency = [&](const std::optional<quorum::RecentLatency::Summary>& measured, std::string_view name, std::string_view what) {
    const double none = std::numeric_limits<double>::quiet_NaN();
    to.gauge(fmt::format("kafka_server_raftmetrics_{}_latency_avg", name), fmt::format("Milliseconds {}, on average in the last half minute to minute.", what),
             measured ? measured->average_ms : none);
    to.gauge(fmt::format("kafka_server_raftmetrics_{}_latency_max", name), fmt::format("Milliseconds {}, at most in the last half minute to minute.", what),
             measured ? measured->max_ms : none);
  };
  latency(report.commits, "commit", "from the append of records to their commit");
  latency(report.elections, "election", "from standing for election to having a leader");
  to.gauge("kafka_server_raftmetrics_poll_idle_ratio_avg", "Part of the time since the last page in which the raft thread used no processor.", raft_idle_ratio());
  to.gauge("castellan_raft_waiting_bytes", "Bytes of records that wait for the write that runs.", static_cast<double>(report.waiting_bytes));
  to.counter("castellan_quorum_leader_changes_total", "Changes of the leader, or to none, that this node has seen since its start.",
             static_cast<double>(parts_->metadata->view().leader_changes));
}

}  // namespace castellan::node
