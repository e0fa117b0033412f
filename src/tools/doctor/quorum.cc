// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Contacts the controllers that the configuration and the metadata log name, with the node's own credentials.

#include <fmt/ranges.h>

#include <ranges>

#include "common/base/upper_case.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/controller_probe.h"
#include "tools/doctor/hosts.h"

namespace castellan::cli::doctor {
namespace {

constexpr int64_t recent_fetch_ms = 3000;
constexpr size_t probes_max = 32;  // controllers name further addresses

std::string endpoint_text(const io::Endpoint& address) { return address_text(address.host, address.port); }

std::vector<int32_t> voter_ids(const QuorumDescription& quorum) {
  std::vector<int32_t> ids;
  ids.reserve(quorum.current_voters.size());
  for (const auto& voter : quorum.current_voters) ids.push_back(voter.replica_id);
  std::ranges::sort(ids);
  return ids;
}

class QuorumChecks {
 public:
  QuorumChecks(Subject& subject, Report& report) : subject_(subject), config_(subject.config), report_(report) {}

  void run() {
    const std::string listener = upper_case(config_.controller_listener_names.front());
    for (const auto& [id, voter] : config_.static_voters) {
      add({voter.host, voter.port});
      if (subject_.stored.voters.empty()) voters_.emplace(io::Endpoint{voter.host, voter.port}, id);
    }
    for (const auto& server : config_.bootstrap_servers) add({server.host, server.port});
    for (const auto& [id, voter] : subject_.stored.voters) {
      const auto address = subject_.stored.voters.endpoint(id, listener);
      if (address) voters_.emplace(io::Endpoint{address->host, address->port}, id);
      if (address && id != config_.node_id) add({address->host, address->port});
    }
    for (size_t next = 0; next < std::min(addresses_.size(), probes_max); ++next)
      contact(io::Endpoint(addresses_[next]));
    for (const auto& [address, finding] : absent_) report_absent(address, finding);
    check_leaders();
  }

 private:
  void add(const io::Endpoint& address) {
    if (!std::ranges::contains(addresses_, address)) addresses_.push_back(address);
  }

  bool is_own(const io::Endpoint& address, const HostFacts& facts) const {
    const auto voter = config_.static_voters.find(config_.node_id);
    if (voter != config_.static_voters.end() && voter->second == config::HostPort{address.host, address.port})
      return true;
    const auto is_advertised = [&](const config::Listener& own) {
      return own.port == address.port && own.host == address.host;
    };
    // Two nodes of one machine can have the same port on different addresses.
    const auto is_bound = [&](const config::Listener& own) {
      const bool is_other_address = config::is_ipv4(address.host) && config::is_ipv4(own.host) &&
                                    own.host != "0.0.0.0" && own.host != address.host;
      return own.port == address.port && facts.is_local && !is_other_address;
    };
    return std::ranges::any_of(config_.advertised_controller_listeners, is_advertised) ||
           std::ranges::any_of(config_.controller_listeners, is_bound);
  }

  void contact(const io::Endpoint& address) {
    const auto facts = look_up_host(address.host);
    if (!facts) {
      ++peers_;
      absent_.emplace_back(
          address,
          Finding{Severity::error, "unresolved-name",
                  fmt::format("The controller {} does not resolve: {}", endpoint_text(address), facts.error().message),
                  "Add the name to DNS, or correct controller.quorum.voters or controller.quorum.bootstrap.servers"});
      return;
    }
    const bool own = is_own(address, *facts);
    peers_ += own ? 0 : 1;
    if ((own && !subject_.running) || !subject_.to_controllers) return;
    std::vector<NodeId> ids;
    if (const auto expected = voters_.find(address); expected != voters_.end()) {
      ids.push_back(expected->second);
      std::ranges::copy(voters_ | std::views::values, std::back_inserter(ids));
    }
    ControllerProbe probe =
        probe_controller(address, subject_.cluster_id, ids, *subject_.to_controllers, subject_.timeout);
    if (!probe.outcome) return report_failure(probe);
    if (probe.node_id) report_other_node(probe, ids.front());
    ++responses_;
    if (probe.quorum) leaders_.push_back(std::move(probe));
    else if (probe.leader) add(*probe.leader);
  }

  void report_other_node(const ControllerProbe& probe, NodeId expected) {
    has_wrong_address_ = true;
    const bool is_static = subject_.stored.voters.empty();
    report_.error("voter-address",
                  fmt::format("{} has the address {} for node {}, but {} responds at it",
                              is_static ? "controller.quorum.voters" : "The quorum", endpoint_text(probe.address),
                              expected, *probe.node_id < 0 ? "another node" : fmt::format("node {}", *probe.node_id)),
                  is_static ? "Pair each id with its own address in controller.quorum.voters on every node"
                            : "Correct the names in DNS, or each controller's advertised.listeners. A quorum that has "
                              "never had a leader must be formatted again with the right --initial-controllers");
  }

  // A bootstrap server may have left the quorum, as after a scale-down.
  void report_absent(const io::Endpoint& address, const Finding& finding) {
    const bool is_former = !leaders_.empty() && !subject_.stored.voters.empty() && !voters_.contains(address);
    if (!is_former) return report_.add(finding.severity, finding.check, finding.problem, finding.remedy);
    report_.note(finding.check, finding.problem + ". No voter has this address, and the quorum has a leader",
                 "No change is needed. You can remove it from controller.quorum.bootstrap.servers");
  }

  void report_failure(const ControllerProbe& probe) {
    const Error& error = probe.outcome.error();
    const std::string peer = endpoint_text(probe.address);
    if (error.code == ErrorCode::INCONSISTENT_CLUSTER_ID) {
      report_.error("cluster-id",
                    fmt::format("This node has the cluster id {}, but the controller {} has {}", subject_.cluster_id,
                                peer, probe.cluster_id.empty() ? "a different one" : probe.cluster_id),
                    "Correct the controller's address. If a node was formatted with the wrong id and has no data that "
                    "you need, empty its directories and format it with the cluster's id");
    } else if (error.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED) {
      report_.error(
          "authorization",
          fmt::format("The controller {} denies this node CLUSTER_ACTION{}", peer, subject_.identity_at_controllers),
          "Add this node's principal to super.users on the controllers. It must match exactly, including "
          "spaces and case");
    } else if (error.code == ErrorCode::SASL_AUTHENTICATION_FAILED) {
      report_.error("peer-authentication",
                    fmt::format("TLS or SASL with the controller {} fails: {}", peer, error.message),
                    "Use the same security protocol on both sides, and check the credentials. With TLS, each keystore "
                    "needs its intermediate certificates, and each truststore needs the other side's root CA");
    } else if (error.code == ErrorCode::MISMATCHED_ENDPOINT_TYPE || error.cause == Cause::connection_closed) {
      report_.error("peer-protocol", fmt::format("The controller's address or protocol is wrong: {}", error.message),
                    "Use the port of the controller's listener, and give that listener the same protocol in "
                    "listener.security.protocol.map on every node");
    } else {
      absent_.emplace_back(probe.address,
                           Finding{Severity::warning, "peer-unreachable",
                                   fmt::format("The controller {} is unreachable: {}", peer, error.message),
                                   "Start that controller, or correct its address or the firewall"});
      return;
    }
    has_refusal_ = true;
  }

  void check_leaders() {
    if (leaders_.empty()) return check_without_leader();
    const QuorumDescription& quorum = *leaders_.front().quorum;
    subject_.quorum_members = quorum.current_voters.size() + quorum.observers.size();
    for (const ControllerProbe& leader : leaders_) check_same_quorum(leader);
    check_own_id(quorum);
    if (!is_split_)
      check_diverged_metadata(subject_, *std::ranges::max_element(leaders_, {}, &ControllerProbe::epoch), report_);
    std::vector<int32_t> configured;
    configured.reserve(config_.static_voters.size());
    for (const auto& [id, voter] : config_.static_voters) configured.push_back(id.value);
    if (configured.empty() || configured == voter_ids(quorum)) return;
    report_.add(config_.is_controller && subject_.stored.kraft_version == 0 ? Severity::error : Severity::warning,
                "static-voters",
                fmt::format("controller.quorum.voters lists the nodes [{}], but the quorum's voters are [{}]",
                            fmt::join(configured, ", "), fmt::join(voter_ids(quorum), ", ")),
                "Use the same controller.quorum.voters on every node of a static quorum. For a dynamic quorum, use "
                "controller.quorum.bootstrap.servers instead");
  }

  void check_without_leader() {
    if (!subject_.to_controllers || has_wrong_address_) return;
    const StoredMetadata& stored = subject_.stored;
    if (config_.is_controller && stored.kraft_version > 0 && stored.voters.empty() && peers_ == 0) {
      report_.error("no-voters",
                    "This controller was formatted with --no-initial-controllers, and it knows no other controller. No "
                    "quorum can form",
                    "List the existing controllers in controller.quorum.bootstrap.servers. For a new cluster, empty "
                    "the directories and format one controller with --standalone");
    } else if (!has_refusal_ && (subject_.running || !config_.is_controller)) {
      subject_.lacks_quorum_leader = true;
      report_.error("no-leader",
                    fmt::format("No quorum leader was found. Controllers that responded: {} of {}", responses_,
                                addresses_.size()),
                    "Start a majority of the voters. In a new dynamic quorum, one controller must be formatted with "
                    "--standalone, or all with the same --initial-controllers");
    }
  }

  // Two quorums can have one cluster id, so only their voters distinguish them.
  void check_same_quorum(const ControllerProbe& leader) {
    std::vector<int32_t> known = voter_ids(*leaders_.front().quorum);
    if (!subject_.stored.voters.empty() && config_.is_controller) {
      known.clear();
      for (const auto& [id, voter] : subject_.stored.voters) known.push_back(id.value);
    }
    const auto is_known = [&](const auto& voter) {
      const raft::Voter* stored =
          config_.is_controller ? subject_.stored.voters.find(NodeId{voter.replica_id}) : nullptr;
      if (stored != nullptr && !voter.replica_directory_id.is_zero())
        return stored->key.directory.value == voter.replica_directory_id;
      return std::ranges::contains(known, voter.replica_id);
    };
    if (std::ranges::any_of(leader.quorum->current_voters, is_known)) return;
    is_split_ = true;
    report_.error(
        "split-quorum",
        fmt::format("There are two quorums: one has the voters [{}], and {} leads another with the voters [{}]",
                    fmt::join(known, ", "), endpoint_text(leader.address), fmt::join(voter_ids(*leader.quorum), ", ")),
        "More than one controller was formatted with --standalone. Keep the quorum that has your metadata. "
        "Empty the other controllers and format them with --no-initial-controllers. That deletes the topics of their "
        "quorum, so first copy the records that you need");
  }

  void check_own_id(const QuorumDescription& quorum) {
    if (!subject_.directory_id) return;
    bool is_voter = false;
    for (const auto* replicas : {&quorum.current_voters, &quorum.observers}) {
      for (const auto& replica : *replicas) {
        if (replica.replica_id != config_.node_id.value) continue;
        const bool is_this_node =
            replica.replica_directory_id.is_zero() || replica.replica_directory_id == *subject_.directory_id;
        is_voter |= is_this_node && replicas == &quorum.current_voters;
        if (is_this_node || replica.last_fetch_timestamp < time_of(quorum) - recent_fetch_ms) continue;
        report_.error("node-id",
                      fmt::format("Another running node has the id {}. Its directory id is {}", config_.node_id,
                                  replica.replica_directory_id),
                      "Give this node an id that no other node has, and format its directories again");
      }
    }
    if (is_voter || !config_.is_controller || !subject_.running || !config_.static_voters.empty()) return;
    report_.warning("not-a-voter", "This controller is an observer, so it does not count for the quorum's majority",
                    "Run kafka-metadata-quorum.sh add-controller, or set controller.quorum.auto.join.enable=true");
  }

  Subject& subject_;
  const config::ServerConfig& config_;
  Report& report_;
  std::vector<io::Endpoint> addresses_;
  std::map<io::Endpoint, NodeId> voters_;
  std::vector<std::pair<io::Endpoint, Finding>> absent_;
  bool has_wrong_address_ = false;
  bool is_split_ = false;
  bool has_refusal_ = false;  // A controller that has refused this node may be the leader.
  size_t peers_ = 0;          // addresses of other nodes
  size_t responses_ = 0;
  std::vector<ControllerProbe> leaders_;
};

}  // namespace

void check_quorum(Subject& subject, Report& report) { QuorumChecks(subject, report).run(); }

}  // namespace castellan::cli::doctor
