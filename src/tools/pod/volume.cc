// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides what an empty volume becomes. A pod cannot distinguish a new volume from one that replaces a lost one, so it
// joins a running quorum, or waits. It forms a new cluster only if all of this holds:
//
//   1. It is the first member.
//   2. The cluster record does not exist. The first member writes that before its node runs for the first time.
//   3. Every other member says that its volume is empty too.
//
// The record covers the loss of all volumes. Condition 3 covers the loss of the record.

#include <ostream>

#include "common/base/words.h"
#include "common/config/http_address.h"
#include "log/directory/meta_properties.h"
#include "protocol/wire/messages/describe_cluster_request.h"
#include "protocol/wire/messages/describe_cluster_response.h"
#include "server/node/lost_identity.h"
#include "tools/input_file.h"
#include "tools/pod/commands.h"
#include "tools/pod/empty_volume.h"
#include "tools/pod/kubernetes.h"
#include "tools/tools.h"

namespace castellan::cli::pod {
namespace {

class Volume {
 public:
  Volume(const config::ServerConfig& server, const Parsed& parsed, Environment& environment)
      : server_(server), parsed_(parsed), environment_(environment), retry_(environment) {
    const auto& advertised =
        server.is_controller ? server.advertised_controller_listeners : server.advertised_broker_listeners;
    own_host_ = advertised.front().host;
    if (runs_in_kubernetes()) record_ = parsed.find("cluster-record");
  }

  Result<void> prepare() {
    TRY(const auto members, read_members());
    is_first_member_ = server_.is_controller && members.front().host == own_host_;
    TRY(const auto properties, log::read_meta_properties(environment_.files, server_.metadata_log_dir));
    std::string cluster_id = properties ? properties->cluster_id.value_or("") : "";
    if (!properties) {
      TRY(cluster_id, format_when_safe());
    }
    TRY_VOID(check_expected(cluster_id, "The volume"));
    return is_first_member_ && record_ ? keep_record(cluster_id) : Result<void>();
  }

 private:
  // The file is read for each attempt, because a ConfigMap can change.
  Result<std::vector<config::HostPort>> read_members() const {
    const std::string path = *parsed_.find("members");
    TRY(const std::string text, read_input(path, environment_.files));
    std::vector<config::HostPort> members;
    for (const std::string_view line : words::split(text, '\n')) {
      const auto member = config::parse_host_port(line);
      if (member) members.push_back(*member);
      else if (!line.empty()) return fail(ErrorCode::INVALID_CONFIG, "{}: '{}' is not HOST:PORT", path, line);
    }
    if (members.empty()) return fail(ErrorCode::INVALID_CONFIG, "{} lists no member", path);
    return members;
  }

  Result<void> check_expected(const std::string& cluster_id, std::string_view owner) const {
    const std::string expected = parsed_.find("cluster-id").value_or(cluster_id);
    if (expected == cluster_id) return {};
    return fail(ErrorCode::INCONSISTENT_CLUSTER_ID,
                "{} has the cluster id {}, but clusterId is {}. Correct or remove clusterId", owner, cluster_id,
                expected);
  }

  Result<std::string> format_when_safe() {
    for (const std::string& directory : server_.all_directories()) {
      const node::LostIdentity lost{directory, server_.metadata_log_dir, server_.node_id, {}, {}};
      if (auto advice = node::way_back(environment_.files, lost); !advice.empty())
        return fail(ErrorCode::INVALID_CONFIG, "{}", advice);
    }
    TRY(const auto http, config::http_address(server_.values));
    if (!http) return fail(ErrorCode::INVALID_CONFIG, "The template must set castellan.http.address");
    TRY(const auto responder, EmptyVolumeResponder::open(*http, own_host_));
    for (;;) {
      const auto running = find_running_cluster();
      if (running) {
        TRY_VOID(check_expected(*running, "The running quorum"));
        environment_.out << fmt::format("The volume is empty. This node joins the running cluster {}.\n", *running);
        return format(*running, "--no-initial-controllers");
      }
      const auto allowed = may_form_cluster();
      if (allowed) {
        environment_.out << "All volumes are empty. This node forms a new cluster.\n";
        return format(parsed_.find("cluster-id").value_or(random_uuid(environment_.entropy).text()), "--standalone");
      }
      retry_.pause(fmt::format("The volume is empty, and no quorum leader was found ({}). {}", running.error().message,
                               allowed.error().message));
    }
  }

  // The id of a cluster that has an active controller.
  Result<std::string> find_running_cluster() const {
    TRY(const auto options, connection_of(parsed_, server_.given_text("controller.quorum.bootstrap.servers")));
    std::vector<std::string> reasons;
    for (const io::Endpoint& controller : options.bootstrap) {
      auto cluster_id = ask_controller(controller, options);
      if (cluster_id) return cluster_id;
      reasons.push_back(cluster_id.error().message);
    }
    return fail(ErrorCode::LEADER_NOT_AVAILABLE, "{}", fmt::join(reasons, "; "));
  }

  static Result<std::string> ask_controller(const io::Endpoint& controller, const client::ClusterOptions& options) {
    const auto deadline = client::Deadline::in(options.one_attempt);
    TRY(const auto connection,
        client::Connection::open(controller, options.client_id, deadline, options.make_transport));
    const wire::DescribeClusterRequest request{.endpoint_type = 2};
    TRY(const auto cluster, connection->ask<wire::DescribeClusterResponse>(request, 1, deadline));
    if (cluster.error_code == 0 && cluster.controller_id >= 0) return cluster.cluster_id;
    return fail(ErrorCode::LEADER_NOT_AVAILABLE, "{} knows no leader", controller.host);
  }

  // The error says why not.
  Result<void> may_form_cluster() const {
    constexpr auto refused = ErrorCode::POLICY_VIOLATION;
    if (!is_first_member_) return fail(refused, "Only the first controller can form a new cluster.");
    if (record_) {
      TRY(const auto recorded, read_cluster_record(*record_));
      if (recorded) {
        return fail(
            refused,
            "The ConfigMap {0} records that the cluster {1} exists, so this pod does not form another. Start the other "
            "controllers or restore their volumes. If all data is gone for good, run: kubectl delete configmap {0}",
            *record_, *recorded);
      }
    }
    TRY(const auto members, read_members());
    for (const config::HostPort& member : std::span(members).subspan(1)) {
      if (!has_empty_volume(member))
        return fail(refused,
                    "A new cluster forms only when every pod has an empty volume, and {} has not confirmed that.",
                    member.host);
    }
    return {};
  }

  Result<std::string> format(const std::string& cluster_id, const std::string& voters) {
    std::vector<std::string> arguments{"format", "--ignore-formatted", "--cluster-id=" + cluster_id, "--config",
                                       *parsed_.find("output")};
    if (server_.is_controller) arguments.push_back(voters);
    if (run_tool("storage", arguments, environment_) != 0)
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "The volume could not be formatted");
    return cluster_id;
  }

  // A node that has run before also starts while the API server is down.
  Result<void> keep_record(const std::string& cluster_id) {
    const bool has_run =
        environment_.files.exists(io::join(server_.metadata_log_dir, "__cluster_metadata-0/partition.metadata"));
    for (;;) {
      const auto recorded = read_cluster_record(*record_);
      if (recorded && *recorded && **recorded != cluster_id) {
        return fail(ErrorCode::INCONSISTENT_CLUSTER_ID,
                    "The volume has the cluster id {}, but the ConfigMap {} records {}. Attach the right volume, or "
                    "delete the ConfigMap if this volume is the right one",
                    cluster_id, *record_, **recorded);
      }
      if (recorded && *recorded) return {};
      const auto written = recorded ? write_cluster_record(*record_, cluster_id) : unexpected(recorded.error());
      if (written) return {};
      retry_.pause(fmt::format("The cluster record cannot be checked or written: {}", written.error().message));
      if (has_run) return {};
    }
  }

  const config::ServerConfig& server_;
  const Parsed& parsed_;
  Environment& environment_;
  Retry retry_;
  std::string own_host_;
  std::optional<std::string> record_;  // the ConfigMap's name
  bool is_first_member_ = false;
};

}  // namespace

Result<void> prepare_volume(const config::ServerConfig& server, const Parsed& parsed, Environment& environment) {
  return Volume(server, parsed, environment).prepare();
}

}  // namespace castellan::cli::pod
