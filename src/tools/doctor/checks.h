// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The doctor's checks, one file for each subject. They add findings to a Report and never fail. They take no lock and
// write no file, so they can run beside the node. They block. Thread: any one.

#pragma once

#include <map>
#include <optional>

#include "client/admin/admin.h"
#include "client/admin/topics.h"
#include "common/config/server_config.h"
#include "tools/doctor/report.h"
#include "tools/doctor/stored_metadata.h"
#include "tools/environment.h"
#include "tools/server_arguments.h"

namespace castellan::cli::doctor {

struct ControllerProbe;

// The error of each broker that did not respond, by its id.
using UnreachableBrokers = std::map<int32_t, std::string>;

// The node under examination. Each check fills in what later checks need.
struct Subject {
  Environment& environment;
  std::string file;
  config::ServerConfig config;
  bool offline = false;  // resolve no name and contact nobody
  Duration timeout{};    // for each peer

  // From check_directories().
  std::string cluster_id = {};                       // empty: not formatted
  std::optional<Uuid> directory_id = {};             // the id of the metadata directory
  std::vector<std::string> locked_directories = {};  // by any process
  size_t partitions = 0;
  StoredMetadata stored = {};
  // From check_listeners().
  bool running = false;
  // From check_security(): how the node connects to others. None if its settings do not load.
  std::optional<io::ClientTransportFactory> to_controllers = {};
  std::optional<io::ClientTransportFactory> to_brokers = {};
  // From check_security(): who the node is on those listeners, as ". This node is ...". Empty if that is unknown.
  std::string identity_at_controllers = {};
  std::string identity_at_brokers = {};
  // From check_brokers(). There is no address unless requests to the brokers reach the right nodes.
  std::optional<io::Endpoint> own_address = {};
  UnreachableBrokers unreachable_brokers = {};
  // From check_quorum(): the voters and observers that the leader knows.
  size_t quorum_members = 0;
  bool lacks_quorum_leader = false;  // it has reported no-leader
};

// The addresses of live brokers.
class AdvertisedAddresses {
 public:
  // False, after a finding, if another broker has it.
  bool add(int32_t id, const io::Endpoint& address, Report& report);

 private:
  std::map<io::Endpoint, int32_t> owners_;
};

// None if the file has an error that prevents the other checks.
std::optional<config::ServerConfig> check_settings(const ServerArguments& arguments, io::FileSystem& files,
                                                   Report& report);
// Lines and values that are valid, and seldom what was meant.
void check_pitfalls(const Subject& subject, Report& report);
// False after a finding. `mode` is that of access().
bool check_access(const std::string& path, int mode, Report& report);
// The files of a formatted log directory and of its partitions. One finding is enough.
void check_file_permissions(const io::FileSystem& files, const std::string& directory, Report& report);
// Only for root: whether the owner of meta.properties can read the configuration, the TLS stores and the directories.
void check_inputs_for_owner(const Subject& subject, Report& report);
void check_directories(Subject& subject, Report& report);
// Finds why a stopped node would not open its metadata log, or would not vote with it. Adds missing files to
// `stored.corruption`.
void check_metadata_log(Subject& subject, Report& report);
void report_corrupt_metadata(const Subject& subject, std::string_view problem, Report& report);
std::string drop_metadata_command(const Subject& subject);
// The partition folders of a broker, compared with their manifests and with the stored metadata.
void check_partition_folders(const Subject& subject, Report& report);
void check_strays(const Subject& subject, Report& report);
// Replaces the file's broker listeners with those of the stored dynamic settings.
void apply_dynamic_listeners(Subject& subject, Report& report);
void check_listeners(Subject& subject, Report& report);
void check_security(Subject& subject, Report& report);
void check_acl(const image::AclEntry& acl, Report& report);
void check_cluster_acls(client::admin::Admin& admin, Report& report);
void check_quorum_settings(const Subject& subject, Report& report);
void check_quorum(Subject& subject, Report& report);
// Compares the node's committed metadata with the log of `leader`, which has described its quorum.
void check_diverged_metadata(const Subject& subject, const ControllerProbe& leader, Report& report);
void check_brokers(Subject& subject, Report& report);
// check_health() with the running broker's own credentials.
void check_health_through_node(const Subject& subject, Report& report);
void check_capacity(const Subject& subject, Report& report);
// Lists what changes for a broker that has last run an earlier release or Apache Kafka.
void check_upgrade(const Subject& subject, Report& report);
// It reads the catalog of remote segments from `cluster`, or else from the brokers that the running node knows.
// Only `tests_upload` makes it write: one object, which it deletes again.
void check_tiered_storage(const Subject& subject, std::optional<client::ClusterOptions> cluster, bool tests_upload,
                          Report& report);
void check_remote_metadata_settings(client::admin::Admin& admin, Report& report);
// `replicas` is the fewest that a partition of the topic has.
void check_internal_topic(std::string_view topic, size_t replicas, size_t brokers, Report& report);

// `file` names the configuration that has min.insync.replicas=`wanted`. `stored` is the cluster's dynamic default.
void check_min_isr_default(std::string_view file, int64_t wanted, int64_t stored, Report& report);
// `limited` names the broker or the topic whose `key` allows batches of `batch_bytes`.
void check_request_size(std::string_view limited, std::string_view key, int64_t batch_bytes, int64_t request_bytes,
                        Report& report);

// Why replicas are outside the ISR and why partitions refuse writes. It can take a few seconds.
void report_lost_quorum(Report& report);
void check_health(client::admin::Admin& admin, const UnreachableBrokers& unreachable, bool lacks_quorum_leader,
                  Report& report);
void report_incomplete(std::string_view what, const Error& error, const client::admin::Admin& admin, Report& report);
// Finds the leaders among `topics` at whose log start consumers wait. A partition that cannot be read is no finding.
void check_log_starts(client::admin::Admin& admin, const std::vector<const client::admin::Topic*>& topics,
                      const UnreachableBrokers& unreachable, Report& report);
// Finds transactions that are open for longer than `max_timeout_ms`. A partition that cannot be read is no finding.
void check_hanging_transactions(client::admin::Admin& admin, const client::admin::Topics& topics,
                                const UnreachableBrokers& unreachable, int64_t max_timeout_ms, Report& report);
// A running cluster of either program, through its brokers or its controllers.
void check_cluster(const client::ClusterOptions& options, Report& report);

}  // namespace castellan::cli::doctor
