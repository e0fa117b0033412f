// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/controller/controller.h"

#include <algorithm>

#include "metadata/controller/acls.h"
#include "metadata/controller/activation.h"
#include "metadata/controller/alter_partition.h"
#include "metadata/controller/broker_changes.h"
#include "metadata/controller/brokers.h"
#include "metadata/controller/configs.h"
#include "metadata/controller/delegation_tokens.h"
#include "metadata/controller/elections.h"
#include "metadata/controller/features.h"
#include "metadata/controller/producer_ids.h"
#include "metadata/controller/quotas.h"
#include "metadata/controller/reassignments.h"
#include "metadata/controller/scram.h"
#include "metadata/controller/topics.h"
#include "metadata/authorizer/acl_filter.h"
#include "metadata/authorizer/authorizer.h"
#include "metadata/authorizer/tokens.h"
#include "protocol/wire/handover.h"
#include "protocol/wire/messages/allocate_producer_ids_request.h"
#include "protocol/wire/messages/alter_client_quotas_request.h"
#include "protocol/wire/messages/alter_configs_request.h"
#include "protocol/wire/messages/alter_partition_reassignments_request.h"
#include "protocol/wire/messages/alter_partition_request.h"
#include "protocol/wire/messages/alter_user_scram_credentials_request.h"
#include "protocol/wire/messages/assign_replicas_to_dirs_request.h"
#include "protocol/wire/messages/broker_heartbeat_request.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/controller_registration_request.h"
#include "protocol/wire/messages/create_acls_request.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/delete_acls_request.h"
#include "protocol/wire/messages/delete_topics_request.h"
#include "protocol/wire/messages/elect_leaders_request.h"
#include "protocol/wire/messages/expire_delegation_token_request.h"
#include "protocol/wire/messages/incremental_alter_configs_request.h"
#include "protocol/wire/messages/list_partition_reassignments_request.h"
#include "protocol/wire/messages/renew_delegation_token_request.h"
#include "protocol/wire/messages/unregister_broker_request.h"
#include "protocol/wire/messages/unregister_controller_request.h"
#include "protocol/wire/messages/update_features_request.h"

namespace castellan::controller {

namespace {

using Handler = ControllerResult (*)(const Context&, Heartbeats&, const Request&);

struct Api {
  wire::ApiKey key;
  // What a client must be allowed to do to the cluster; nothing: the handler asks for each topic or resource.
  std::optional<AclOperation> operation;
  Handler handle;
  bool on_standby = false;  // every controller answers it, from what is committed
};

template <class M, ControllerResult (*function)(const Context&, const M&)>
ControllerResult plain(const Context& context, Heartbeats&, const Request& request) {
  return function(context, request.as<M>());
}

template <class M, ControllerResult (*function)(const Context&, const M&, int16_t)>
ControllerResult versioned(const Context& context, Heartbeats&, const Request& request) {
  return function(context, request.as<M>(), request.version);
}

ControllerResult registration(const Context& context, Heartbeats& heartbeats, const Request& request) {
  return register_broker(context, heartbeats, request.as<wire::BrokerRegistrationRequest>(), request.version);
}

ControllerResult heartbeat(const Context& context, Heartbeats& heartbeats, const Request& request) {
  return broker_heartbeat(context, heartbeats, request.as<wire::BrokerHeartbeatRequest>());
}

ControllerResult unregistration(const Context& context, Heartbeats& heartbeats, const Request& request) {
  return unregister_broker(context, heartbeats, request.as<wire::UnregisterBrokerRequest>());
}

bool lacks_authorizer(const Settings& settings, wire::ApiKey api) {
  return (api == wire::ApiKey::CREATE_ACLS || api == wire::ApiKey::DELETE_ACLS) && !security::has_authorizer(*settings.server);
}

constexpr Api apis[] = {
    {wire::ApiKey::BROKER_HEARTBEAT, AclOperation::CLUSTER_ACTION, heartbeat},
    {wire::ApiKey::BROKER_REGISTRATION, AclOperation::CLUSTER_ACTION, registration},
    {wire::ApiKey::ALTER_PARTITION, AclOperation::CLUSTER_ACTION, versioned<wire::AlterPartitionRequest, alter_partition>},
    {wire::ApiKey::ASSIGN_REPLICAS_TO_DIRS, AclOperation::CLUSTER_ACTION, plain<wire::AssignReplicasToDirsRequest, assign_replicas_to_dirs>},
    {wire::ApiKey::ALLOCATE_PRODUCER_IDS, AclOperation::CLUSTER_ACTION, plain<wire::AllocateProducerIdsRequest, allocate_producer_ids>},
    {wire::ApiKey::CONTROLLER_REGISTRATION, AclOperation::CLUSTER_ACTION, plain<wire::ControllerRegistrationRequest, register_controller>},
    {wire::ApiKey::CREATE_TOPICS, std::nullopt, plain<wire::CreateTopicsRequest, create_topics>},
    {wire::ApiKey::DELETE_TOPICS, std::nullopt, versioned<wire::DeleteTopicsRequest, delete_topics>},
    {wire::ApiKey::CREATE_PARTITIONS, std::nullopt, plain<wire::CreatePartitionsRequest, create_partitions>},
    {wire::ApiKey::ALTER_CONFIGS, std::nullopt, plain<wire::AlterConfigsRequest, alter_configs>},
    {wire::ApiKey::INCREMENTAL_ALTER_CONFIGS, std::nullopt, plain<wire::IncrementalAlterConfigsRequest, incremental_alter_configs>},
    {wire::ApiKey::ELECT_LEADERS, AclOperation::ALTER, versioned<wire::ElectLeadersRequest, elect_leaders>},
    {wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS, AclOperation::ALTER, plain<wire::AlterPartitionReassignmentsRequest, alter_partition_reassignments>},
    {wire::ApiKey::LIST_PARTITION_REASSIGNMENTS, AclOperation::DESCRIBE, plain<wire::ListPartitionReassignmentsRequest, list_partition_reassignments>, true},
    {wire::ApiKey::ALTER_CLIENT_QUOTAS, AclOperation::ALTER_CONFIGS, plain<wire::AlterClientQuotasRequest, alter_client_quotas>},
    {wire::ApiKey::ALTER_USER_SCRAM_CREDENTIALS, AclOperation::ALTER, plain<wire::AlterUserScramCredentialsRequest, alter_user_scram_credentials>},
    {wire::ApiKey::UPDATE_FEATURES, AclOperation::ALTER, versioned<wire::UpdateFeaturesRequest, update_features>},
    {wire::ApiKey::UNREGISTER_BROKER, AclOperation::ALTER, unregistration},
    {wire::ApiKey::UNREGISTER_CONTROLLER, AclOperation::ALTER, plain<wire::UnregisterControllerRequest, unregister_controller>},
    {wire::ApiKey::CREATE_ACLS, AclOperation::ALTER, plain<wire::CreateAclsRequest, create_acls>},
    {wire::ApiKey::DELETE_ACLS, AclOperation::ALTER, plain<wire::DeleteAclsRequest, delete_acls>},
    {wire::ApiKey::CREATE_DELEGATION_TOKEN, std::nullopt, versioned<wire::CreateDelegationTokenRequest, create_delegation_token>},
    {wire::ApiKey::RENEW_DELEGATION_TOKEN, std::nullopt, plain<wire::RenewDelegationTokenRequest, renew_delegation_token>},
    {wire::ApiKey::EXPIRE_DELEGATION_TOKEN, std::nullopt, plain<wire::ExpireDelegationTokenRequest, expire_delegation_token>},
};

const Api* find(wire::ApiKey key) {
  const auto* found = std::ranges::find(apis, key, &Api::key);
  return found == std::end(apis) ? nullptr : found;
}

Duration duration_of(const Settings& settings, config::IntegerKey key) { return settings.server->milliseconds(key); }

}  // namespace

Controller::Controller(Settings settings, uint64_t seed)
    : settings_(std::move(settings)), random_(seed), heartbeats_(duration_of(settings_, "broker.session.timeout.ms")),
      unclean_recovery_(duration_of(settings_, "castellan.unclean.recovery.timeout.ms")),
      mutation_quotas_(settings_.server->values.integer("controller.quota.window.num"), settings_.server->values.integer("controller.quota.window.size.seconds")) {
  const config::Values& values = settings_.server->values;
  watch_period_ = std::max(Duration(std::chrono::milliseconds(1)), duration_of(settings_, "broker.session.timeout.ms") / 8);
  no_op_.period = duration_of(settings_, "metadata.max.idle.interval.ms");
  if (values.boolean("auto.leader.rebalance.enable")) {
    balance_leaders_.period = std::chrono::seconds(values.integer("leader.imbalance.check.interval.seconds"));
  }
  compare_logs_.period = UncleanRecovery::check_interval;
  elect_unclean_.period = duration_of(settings_, "unclean.leader.election.interval.ms");
  if (!security::token_secret(*settings_.server).empty()) remove_tokens_.period = duration_of(settings_, "delegation.token.expiry.check.interval.ms");
}

namespace {

// Kafka answers these without a look at who leads and at how much time there is.
bool asks_for_nothing(const Request& request) {
  switch (request.api) {
    case wire::ApiKey::CREATE_TOPICS: return request.as<wire::CreateTopicsRequest>().topics.empty();
    case wire::ApiKey::CREATE_PARTITIONS: return request.as<wire::CreatePartitionsRequest>().topics.empty();
    case wire::ApiKey::ALTER_PARTITION: return request.as<wire::AlterPartitionRequest>().topics.empty();
    case wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS: return request.as<wire::AlterPartitionReassignmentsRequest>().topics.empty();
    case wire::ApiKey::DELETE_TOPICS: {
      const auto& message = request.as<wire::DeleteTopicsRequest>();
      return message.topics.empty() && message.topic_names.empty();
    }
    case wire::ApiKey::ELECT_LEADERS: {
      const auto& partitions = request.as<wire::ElectLeadersRequest>().topic_partitions;
      return partitions && partitions->empty();  // null: all
    }
    default: return false;
  }
}

// A request that may wait for nothing has run out of time before it is looked at, as in Kafka's queue.
bool out_of_time(const Request& request) {
  switch (request.api) {
    case wire::ApiKey::CREATE_TOPICS: return request.as<wire::CreateTopicsRequest>().timeout_ms <= 0;
    case wire::ApiKey::DELETE_TOPICS: return request.as<wire::DeleteTopicsRequest>().timeout_ms <= 0;
    case wire::ApiKey::CREATE_PARTITIONS: return request.as<wire::CreatePartitionsRequest>().timeout_ms <= 0;
    case wire::ApiKey::ELECT_LEADERS: return request.as<wire::ElectLeadersRequest>().timeout_ms <= 0;
    case wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS: return request.as<wire::AlterPartitionReassignmentsRequest>().timeout_ms <= 0;
    default: return false;
  }
}

}  // namespace

namespace {

// The first version whose clients know of THROTTLING_QUOTA_EXCEEDED; nothing for what is not limited.
std::optional<int16_t> strict_mutations_from(wire::ApiKey api) {
  switch (api) {
    case wire::ApiKey::CREATE_TOPICS: return 6;
    case wire::ApiKey::DELETE_TOPICS: return 5;
    case wire::ApiKey::CREATE_PARTITIONS: return 3;
    default: return std::nullopt;
  }
}

// AlterPartition can complete a reassignment. It waits less, because the leader's other changes of ISRs wait behind it.
Duration patience_for_handovers(wire::ApiKey api) {
  if (api == wire::ApiKey::ALTER_PARTITION) return wire::handover_notice_lifetime;
  const bool plans_leaders = api == wire::ApiKey::ELECT_LEADERS || api == wire::ApiKey::ALTER_PARTITION_REASSIGNMENTS;
  return plans_leaders ? wire::max_handover_time + wire::max_handover_wait : Duration{};
}

}  // namespace

bool Controller::handles(wire::ApiKey api) { return find(api) != nullptr; }

std::optional<AclOperation> Controller::needed_on_cluster(wire::ApiKey api) {
  const Api* found = find(api);
  return found ? found->operation : AclOperation::CLUSTER_ACTION;
}

bool Controller::handles_on_standby(const Request& request) const {
  const Api* api = find(request.api);
  return api != nullptr && (api->on_standby || asks_for_nothing(request) || lacks_authorizer(settings_, request.api));
}

void Controller::claim(const Image& tip, MonotonicTime now) {
  active_ = true;
  awake_ = now;
  heartbeats_.claim(tip.cluster, now);
  for (Timer* timer : {&no_op_, &balance_leaders_, &elect_unclean_, &remove_tokens_}) timer->start(now);
}

void Controller::renounce() {
  active_ = false;
  heartbeats_.claim({}, {});
  changes_.clear();
  balance_leaders_.position = elect_unclean_.position = std::nullopt;
  unclean_recovery_ = UncleanRecovery(duration_of(settings_, "castellan.unclean.recovery.timeout.ms"));
  mutation_quotas_.clear();
  handovers_ = {};
  balancer_ = {};
}

Context Controller::context(const Image& tip, Now now, Offset next_offset) {
  return {.image = tip, .settings = settings_, .now = now, .next_offset = next_offset, .random = random_, .topic_defaults = &topic_defaults_, .spare_records = &spare_records_,
          .heartbeats = &heartbeats_, .unclean_recovery = &unclean_recovery_, .balancer = &balancer_, .handovers = &handovers_, .changes = &changes_};
}

Result<ControllerResult> Controller::activate(const Context& context, bool open_transaction, MetadataRecords bootstrap) {
  CHECK(active_);
  return activation_records(context, open_transaction, std::move(bootstrap));
}

ControllerResult Controller::handle(const Request& request, const Context& context) {
  const Api* api = find(request.api);
  CHECK(api != nullptr, "API {} is not the controller's", static_cast<int>(request.api));
  if (!active_ && !handles_on_standby(request)) return {.reply = error_reply(request, error_of(ErrorCode::NOT_CONTROLLER))};
  if (api->operation && !context.allowed_on_cluster(*api->operation)) {
    return {.reply = error_reply(request, error_of(ErrorCode::CLUSTER_AUTHORIZATION_FAILED))};
  }
  if (lacks_authorizer(settings_, request.api)) return {.reply = error_reply(request, security::no_authorizer())};
  if (out_of_time(request) && !asks_for_nothing(request)) return {.reply = error_reply(request, error_of(ErrorCode::REQUEST_TIMED_OUT))};
  if (changes_.has_downgrade() && request.api != wire::ApiKey::BROKER_HEARTBEAT) return {.is_postponed = true};
  Context charged = context;
  charged.tokens = &tokens_;
  MutationQuota mutations;
  if (const auto strict_from = strict_mutations_from(request.api); strict_from && !context.from_this_process) {
    mutations = mutation_quotas_.open(context.image, context.principal, context.client_id, request.version >= *strict_from, context.now.monotonic);
    charged.mutations = &mutations;
  }
  ControllerResult result = explained(api->handle(charged, heartbeats_, request), context.now.monotonic);
  if (context.postponed_for < patience_for_handovers(request.api) && !handovers_.may_commit(context, result.records))
    return {.is_postponed = true};
  if (const auto fits = encode_records(result); !fits) {
    return {.reply = error_reply(request, fits.error()), .notes = {fits.error().message}};
  }
  if (result.validate_only) {
    result.records.clear();
    result.encoded = {};
  }
  return result;
}

ControllerResult Controller::explained(ControllerResult result, MonotonicTime now) {
  unclean_recovery_.explain(result);
  if (!unclean_recovery_.is_idle() && compare_logs_.next == MonotonicTime::never()) compare_logs_.start(now);
  return result;
}

void Controller::rolled_back(const Image& tip, MonotonicTime now) {
  heartbeats_.rolled_back(tip.cluster, now);
  handovers_ = {};
  balancer_ = {};
  changes_.clear();
  balance_leaders_.position = elect_unclean_.position = std::nullopt;
  for (Timer* timer : {&no_op_, &balance_leaders_, &elect_unclean_, &remove_tokens_}) {
    if (timer->period.count() > 0) timer->next = now;
  }
}

void Controller::awake(MonotonicTime now) {
  const Duration late = now - awake_ - watch_period_;
  if (late > watch_period_) heartbeats_.stood_still(late, now);
  awake_ = now;
}

void Controller::touch_session(NodeId broker, BrokerEpoch epoch, MonotonicTime now) {
  if (active_) heartbeats_.touch_session(broker, epoch, now);
}

ControllerResult Controller::fence_gone(const Context& context, NodeId broker, BrokerEpoch epoch) {
  return active_ ? explained(fence_gone_broker(context, heartbeats_, broker, epoch), context.now.monotonic) : ControllerResult{};
}

std::optional<ControllerResult> Controller::tick(const Context& context) {
  auto result = active_ ? run_due_timer(context) : std::nullopt;
  if (!result) return std::nullopt;
  return explained(std::move(*result), context.now.monotonic);
}

std::optional<ControllerResult> Controller::run_due_timer(const Context& context) {
  const MonotonicTime now = context.now.monotonic;
  awake(now);
  if (changes_.has_downgrade()) return std::nullopt;
  if (auto fenced = fence_one_stale_broker(context, heartbeats_)) return fenced;
  if (handovers_.has_due_notices()) return handovers_.take_notices(context);
  const auto elections = [&](Timer& timer, PeriodicElections run) -> ControllerResult {
    if (!handovers_.may_commit(context, run.records)) {
      timer.next = now + std::chrono::milliseconds(10);
      return {};
    }
    timer.start(now);
    timer.position = run.next;
    if (run.next) timer.next = now + std::chrono::milliseconds(10);
    return {.records = std::move(run.records)};
  };
  if (balance_leaders_.due(now)) return elections(balance_leaders_, balance_leaders(context, balance_leaders_.position));
  if (elect_unclean_.due(now)) return elections(elect_unclean_, elect_unclean_leaders(context, elect_unclean_.position));
  if (compare_logs_.due(now)) {
    compare_logs_.next = MonotonicTime::never();
    return begin_elections(context, unclean_recovery_.tick(context.image));
  }
  if (remove_tokens_.due(now)) {
    ControllerResult removed = remove_expired_tokens(context);
    if (!removed.records.empty()) return removed;
    remove_tokens_.start(now);
  }
  if (auto balanced = balancer_.tick(context)) return balanced;
  if (no_op_.due(now)) {
    no_op_.start(now);
    ControllerResult result;
    add(result.records, wire::NoOpRecord{});
    return result;
  }
  return std::nullopt;
}

MonotonicTime Controller::next_deadline() const {
  if (!active_) return MonotonicTime::never();
  if (changes_.has_downgrade()) return awake_ + watch_period_;
  if (handovers_.has_due_notices()) return awake_;
  return std::min({awake_ + watch_period_, heartbeats_.next_expiry(), no_op_.next, balance_leaders_.next, elect_unclean_.next, remove_tokens_.next, compare_logs_.next,
                   balancer_.next_deadline()});
}

}  // namespace castellan::controller
