// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a handler looks at besides its request. Everything is lent for the length of one call.

#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/planted_fault.h"
#include "common/base/prng.h"
#include "common/base/time.h"
#include "common/config/server_config.h"
#include "metadata/controller/mutation_quota.h"
#include "metadata/controller/result.h"
#include "metadata/image/image.h"
#include "metadata/authorizer/acl.h"

namespace castellan::controller {

using image::Image;
class Balancer;
class Handovers;
class Heartbeats;
class SlicedChanges;
class SpareRecords;
class TokenIndex;
class TopicDefaults;
class TopicPolicy;
class UncleanRecovery;

// What this controller was started with. All controllers of a cluster should agree on `server`, or answers change with a
// failover.
struct Settings {
  std::string cluster_id;
  NodeId node_id = no_node;
  config::ServerConfigPtr server;  // the file, without dynamic settings
  // The partitions that one slice changes (sliced_change.h). These take a few milliseconds.
  size_t slice_size = 4000;
};

using security::AclOperation;
using security::AclResourceType;

// Whether the principal behind a request may do something. No authorizer: everything may be done.
using Access = std::function<bool(AclOperation, AclResourceType, std::string_view name)>;

struct Context {
  const Image& image;               // the tip: with everything appended so far
  const Settings& settings;
  Now now;
  Offset next_offset{0};            // where the first record of this result will stand
  Prng& random;
  TopicDefaults* topic_defaults = nullptr;  // kept between calls; none: worked out anew
  SpareRecords* spare_records = nullptr;    // none: records are made anew
  const Heartbeats* heartbeats = nullptr;
  UncleanRecovery* unclean_recovery = nullptr;
  Balancer* balancer = nullptr;
  Handovers* handovers = nullptr;
  const SlicedChanges* changes = nullptr;   // in progress
  // For how long the request has been postponed. The default is for a caller that cannot postpone requests.
  Duration postponed_for = Duration::max();
  std::string principal = "User:ANONYMOUS";
  std::string client_id;
  const Access* access = nullptr;
  const Access* quiet_access = nullptr;  // the same, but it logs no denial; none: `access`
  bool by_token = false;                 // the principal has logged in with a delegation token
  TokenIndex* tokens = nullptr;
  // The request came from a broker, in an Envelope or through the channel of a combined node.
  bool forwarded = false;
  // The request came from this very process: then a broker with this node's id that was registered before is dead.
  bool from_this_process = false;
  std::span<const NodeId> voters;   // of the quorum, now
  int16_t kraft_version = 0;
  // Changes kraft.version, which lives in control records; the quorum does it. Not there: cannot be changed now.
  const std::function<Result<void>(int16_t level, bool validate_only)>* change_kraft_version = nullptr;
  // Whether a node may still fetch the metadata log; the quorum knows it. Not there: it may.
  const std::function<bool(NodeId)>* is_fetching = nullptr;

  // What this request may still change of topics; none: without limit.
  MutationQuota* mutations = nullptr;
  mutable std::shared_ptr<const TopicPolicy> policy = nullptr;  // made at its first use, by topic_policy()

  Result<void> charge_mutations(size_t partitions) const { return mutations == nullptr ? Result<void>{} : mutations->charge(partitions); }
  bool may_be_fetching(NodeId node) const { return is_fetching == nullptr || (*is_fetching)(node); }
  int32_t throttle_ms() const { return mutations == nullptr ? 0 : mutations->throttle_ms(); }
  bool allowed(AclOperation operation, AclResourceType type, std::string_view name) const {
    return access == nullptr || (*access)(operation, type, name);
  }
  // Where the lack of the right refuses nothing by itself.
  bool has_right(AclOperation operation, security::Resource resource = security::Resource::cluster()) const {
    return quiet_access ? (*quiet_access)(operation, resource.type, resource.name) : allowed(operation, resource.type, resource.name);
  }
  bool allowed_on_cluster(AclOperation operation) const { return allowed(operation, AclResourceType::CLUSTER, "kafka-cluster"); }
  // As the registration's active() and has_online_directory() will be when the changes in progress are complete.
  bool is_active(const image::BrokerRegistration& broker) const;
  bool is_online(const image::BrokerRegistration& broker, DirectoryId directory) const;
  image::MetadataVersion metadata_version() const { return image.features.version_or_minimum(); }
  bool elr_enabled() const { return image.features.elr_enabled(); }
};

// The value of a topic key as it holds here: the topic's own, this node's dynamic one, the cluster's, the file's, the
// default.
int64_t effective_integer(const Context& context, std::string_view topic, config::IntegerKey key);
bool effective_flag(const Context& context, std::string_view topic, config::BooleanKey key);
inline bool unclean_election_enabled(const Context& context, std::string_view topic) {
  return effective_flag(context, topic, "unclean.leader.election.enable") || planted(Fault::elected_out_of_sync);
}

}  // namespace castellan::controller
