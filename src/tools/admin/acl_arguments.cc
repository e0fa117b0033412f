// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/acl_arguments.h"

#include "common/base/trimmed.h"
#include "common/base/upper_case.h"

namespace castellan::cli::admin {
namespace {

namespace acl {
enum Type : int8_t { TOPIC = 2, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN, USER };
enum Pattern : int8_t { LITERAL = 3 };
enum Permission : int8_t { DENY = 2, ALLOW };

// By their numbers.
using Words = std::span<const std::string_view>;
constexpr std::string_view types[] = {"UNKNOWN",          "ANY", "TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID",
                                      "DELEGATION_TOKEN", "USER"};
constexpr std::string_view patterns[] = {"UNKNOWN", "ANY", "MATCH", "LITERAL", "PREFIXED"};
constexpr std::string_view permissions[] = {"UNKNOWN", "ANY", "DENY", "ALLOW"};
constexpr std::string_view operations[] = {"UNKNOWN",
                                           "ANY",
                                           "ALL",
                                           "READ",
                                           "WRITE",
                                           "CREATE",
                                           "DELETE",
                                           "ALTER",
                                           "DESCRIBE",
                                           "CLUSTER_ACTION",
                                           "DESCRIBE_CONFIGS",
                                           "ALTER_CONFIGS",
                                           "IDEMPOTENT_WRITE",
                                           "CREATE_TOKENS",
                                           "DESCRIBE_TOKENS",
                                           "TWO_PHASE_COMMIT"};

std::string_view word(Words words, int8_t number) {
  return words[number > 0 && number < std::ssize(words) ? static_cast<size_t>(number) : 0];
}

// Returns the number of a word such as "DescribeConfigs", ignoring case.
int8_t number(Words words, std::string_view text) {
  for (size_t i = 0; i < words.size(); ++i) {
    std::string plain(words[i]);
    std::erase(plain, '_');
    if (plain == upper_case(trimmed(text))) return static_cast<int8_t>(i);
  }
  return 0;
}

std::string_view operations_on(int8_t type) {
  switch (type) {
    case TOPIC: return "ALL READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS";
    case GROUP: return "ALL READ DELETE DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS";
    case CLUSTER: return "ALL CREATE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE";
    case TRANSACTIONAL_ID: return "ALL WRITE DESCRIBE TWO_PHASE_COMMIT";
    case DELEGATION_TOKEN: return "ALL DESCRIBE";
    default: return "ALL CREATE_TOKENS DESCRIBE_TOKENS";
  }
}
}  // namespace acl

Acls named_resources(const Invocation& run, int8_t pattern) {
  struct ResourceFlag {
    FlagName flag;
    acl::Type type;
  };
  constexpr ResourceFlag flags[] = {{"topic", acl::TOPIC},
                                    {"group", acl::GROUP},
                                    {"transactional-id", acl::TRANSACTIONAL_ID},
                                    {"delegation-token", acl::DELEGATION_TOKEN},
                                    {"user-principal", acl::USER}};
  Acls acls;
  for (const auto& [flag, type] : flags) {
    for (const std::string& name : run.given.values(flag))
      acls[{type, type == acl::TRANSACTIONAL_ID ? name : std::string(trimmed(name)), pattern}];
  }
  if ((pattern == acl::LITERAL && run.has("cluster")) || run.has("idempotent"))
    acls[{acl::CLUSTER, "kafka-cluster", acl::LITERAL}];
  return acls;
}

// None for a resource that --producer and --consumer have nothing to do with.
Names meant_operations(const Invocation& run, int8_t type) {
  const bool producer = run.has("producer"), consumer = run.has("consumer");
  if (!producer && !consumer) return run.has("operation") ? run.given.values("operation") : Names{"All"};
  const bool writes = producer && (type == acl::TOPIC || type == acl::TRANSACTIONAL_ID);
  Names operations;
  if (writes) operations.emplace_back("Write");
  if (writes || type == acl::TOPIC) operations.emplace_back("Describe");
  if (producer && type == acl::TOPIC) operations.emplace_back("Create");
  if (consumer && (type == acl::TOPIC || type == acl::GROUP)) operations.emplace_back("Read");
  if (run.has("idempotent") && type == acl::CLUSTER) operations.emplace_back("IdempotentWrite");
  return operations;
}

Result<void> add_rules(const Invocation& run, acl::Permission permission, const Names& operations, AclRules& rules) {
  const bool allows = permission == acl::ALLOW;
  const auto principal_flag = allows ? FlagName("allow-principal") : FlagName("deny-principal");
  const auto host_flag = allows ? FlagName("allow-host") : FlagName("deny-host");
  TRY(const Names who, principals(run.given.values(principal_flag)));
  for (const std::string& principal : who) {
    for (const std::string& host : run.has(host_flag) ? run.given.values(host_flag) : Names{"*"}) {
      for (const std::string& operation : operations)
        rules.insert({principal, std::string(trimmed(host)), acl::number(acl::operations, operation), permission});
    }
  }
  return {};
}

}  // namespace

std::string AclResource::text() const {
  return fmt::format("ResourcePattern(resourceType={}, name={}, patternType={})", acl::word(acl::types, type),
                     name.value_or("<any>"), acl::word(acl::patterns, pattern));
}

std::string AclRule::text() const {
  return fmt::format("(principal={}, host={}, operation={}, permissionType={})", principal, host,
                     acl::word(acl::operations, operation), acl::word(acl::permissions, permission));
}

Json json_of(const AclResource& resource, const AclRule& rule) {
  return Json::object()
      .set("resourceType", acl::word(acl::types, resource.type))
      .set("name", resource.name)
      .set("patternType", acl::word(acl::patterns, resource.pattern))
      .set("principal", rule.principal)
      .set("host", rule.host)
      .set("operation", acl::word(acl::operations, rule.operation))
      .set("permissionType", acl::word(acl::permissions, rule.permission));
}

Result<void> check_acls(Invocation& run) {
  const Parsed& given = run.given;
  if (const size_t clusters = given.count({"bootstrap-server", "bootstrap-controller"}); clusters != 1) {
    return given.usage(fmt::format("{} of --bootstrap-server or --bootstrap-controller must be specified",
                                   clusters == 0 ? "One" : "Only one"));
  }
  if (given.count({"add", "remove", "list"}) != 1)
    return given.usage("Command must include exactly one action: --list, --add, --remove. ");
  TRY_VOID(
      given.exclude("list", {"producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"}));
  for (const FlagName role : FlagNames{"producer", "consumer"})
    TRY_VOID(given.exclude(role, {"operation", "deny-principal", "deny-host"}));
  if (run.has("principal") && !run.has("list"))
    return given.usage("The --principal option is only available if --list is set");
  if (run.has("producer") && !run.has("topic")) return given.usage("With --producer you must specify a --topic");
  if (run.has("idempotent") && !run.has("producer"))
    return given.usage("The --idempotent option is only available if --producer is set");
  if (run.has("consumer") && (given.count({"topic", "group"}) < 2 ||
                              (!run.has("producer") && given.count({"cluster", "transactional-id"}) > 0))) {
    return given.usage(
        "With --consumer you must specify a --topic and a --group and no --cluster or --transactional-id option should "
        "be specified.");
  }
  return {};
}

Result<Acls> acls_of(Invocation& run) {
  const std::string pattern_text = run.given.value("resource-pattern-type", "literal");
  const int8_t pattern = acl::number(acl::patterns, pattern_text);
  if (pattern == 0) return mistake("Cannot parse argument '{}' of option resource-pattern-type", pattern_text);
  if (run.has("add") && pattern < acl::LITERAL)
    return run.usage(fmt::format("A '--resource-pattern-type' value of '{}' is not valid when adding acls.",
                                 upper_case(pattern_text)));
  Acls acls = named_resources(run, pattern);
  if (run.has("list")) return acls;
  if (acls.empty())
    return run.usage(
        "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or --delegation-token "
        "<Delegation Token ID>");
  std::erase_if(acls, [&](const auto& entry) { return meant_operations(run, entry.first.type).empty(); });
  for (auto& [resource, rules] : acls) {
    for (const auto permission : {acl::ALLOW, acl::DENY})
      TRY_VOID(add_rules(run, permission, meant_operations(run, resource.type), rules));
    const Names possible = split(acl::operations_on(resource.type), ' ');
    for (const AclRule& rule : rules) {
      if (contains(possible, acl::word(acl::operations, rule.operation))) continue;
      return run.usage(fmt::format("ResourceType {} only supports operations [{}]",
                                   acl::word(acl::types, resource.type), joined(possible, ", ")));
    }
    if (rules.empty() && run.has("add"))
      return run.usage("You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  }
  return acls;
}

}  // namespace castellan::cli::admin
