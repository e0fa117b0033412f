// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-acls.

#include <cstdio>

#include "metadata/authorizer/unmatchable.h"
#include "protocol/wire/messages/create_acls_request.h"
#include "protocol/wire/messages/create_acls_response.h"
#include "protocol/wire/messages/delete_acls_request.h"
#include "protocol/wire/messages/delete_acls_response.h"
#include "protocol/wire/messages/describe_acls_request.h"
#include "protocol/wire/messages/describe_acls_response.h"
#include "tools/admin/acl_arguments.h"

namespace castellan::cli::admin {
namespace {

Result<Acls> ask_acls(Admin& admin, const AclResource& filter, const Route& route = Route::controller()) {
  const wire::DescribeAclsRequest request{filter.type,  filter.name, filter.pattern, std::nullopt,
                                          std::nullopt, acl_any,     acl_any};
  TRY(const auto response, admin.ask<wire::DescribeAclsResponse>("describeAcls", route, request));
  TRY_VOID(outcome(response.error_code, response.error_message));
  Acls acls;
  for (const auto& resource : response.resources) {
    AclRules& rules = acls[{resource.resource_type, resource.resource_name, resource.pattern_type}];
    for (const auto& one : resource.acls) rules.insert({one.principal, one.host, one.operation, one.permission_type});
  }
  return acls;
}

// Until each broker has `count` of the rules; no rules stand for all.
void until_acls_known(Admin& admin, const AclResource& filter, const AclRules& rules, size_t count) {
  admin.until_known([&](const Route& broker) -> Result<bool> {
    TRY(const Acls acls, ask_acls(admin, filter, broker));
    size_t found = 0;
    for (const auto& [resource, present] : acls) {
      for (const AclRule& rule : present) found += rules.empty() || rules.contains(rule);
    }
    return found == count;
  });
}

std::string rule_lines(const AclRules& rules) {
  std::string text;
  for (const AclRule& rule : rules) text += "\t" + rule.text() + "\n";
  return text;
}

Result<void> add_acls(Invocation& run, const AclResource& resource, const AclRules& wanted) {
  TRY(Acls present, ask_acls(run.admin(), resource));
  AclRules rules;
  wire::CreateAclsRequest request;
  for (const AclRule& rule : wanted) {
    if (present[resource].contains(rule)) {
      run.print("Acl (pattern={}, entry={}) already exists.\n", resource.text(), rule.text());
      continue;
    }
    rules.insert(rule);
    request.creations.push_back({resource.type, resource.name.value_or(""), resource.pattern, rule.principal, rule.host,
                                 rule.operation, rule.permission});
  }
  if (rules.empty()) return {};
  run.print("Adding ACLs for resource `{}`: \n {}\n", resource.text(), rule_lines(rules));
  TRY(const auto response,
      run.admin().ask<wire::CreateAclsResponse>("createAcls", Route::controller(), request,
                                                [](const auto& response) { return first_code(response.results); }));
  TRY_VOID(each_outcome(response.results));
  until_acls_known(run.admin(), resource, rules, rules.size());
  return {};
}

Result<bool> is_confirmed(Invocation& run, const AclResource& filter, const AclRules& rules) {
  if (run.has("force")) return true;
  if (rules.empty())
    run.print("Are you sure you want to delete all ACLs for resource filter `{}`? (y/n)\n", filter.text());
  else
    run.print("Are you sure you want to remove ACLs: \n {} from resource filter `{}`? (y/n)\n", rule_lines(rules),
              filter.text());
  std::string input;
  for (int c = std::getchar(); c != '\n' && c != EOF; c = std::getchar()) input += static_cast<char>(c);
  if (input.empty() && std::feof(stdin)) return mistake("no confirmation was read; --force skips it");
  return input == "y" || input == "Y";
}

void print_removed(Invocation& run, const AclResource& filter, const wire::DeleteAclsResponse& response) {
  Acls removed;
  for (const auto& result : response.filter_results) {
    for (const auto& one : result.matching_acls) {
      removed[{one.resource_type, one.resource_name, one.pattern_type}].insert(
          {one.principal, one.host, one.operation, one.permission_type});
    }
  }
  for (const auto& [resource, rules] : removed)
    run.print("Removed ACLs for resource `{}`:\n{}\n", resource.text(), rule_lines(rules));
  if (!removed.empty()) return;
  run.warn("No ACL was removed for `{}`, because none matches.\n", filter.text());
  run.note_failure();
}

Result<void> remove_acls(Invocation& run, const AclResource& filter, const AclRules& rules) {
  TRY(const bool confirmed, is_confirmed(run, filter, rules));
  if (!confirmed) return run.is_native() ? mistake("No ACL was removed.") : Result<void>();
  wire::DeleteAclsRequest request;
  if (rules.empty())
    request.filters.push_back({filter.type, filter.name, filter.pattern, std::nullopt, std::nullopt, acl_any, acl_any});
  for (const AclRule& rule : rules)
    request.filters.push_back(
        {filter.type, filter.name, filter.pattern, rule.principal, rule.host, rule.operation, rule.permission});
  TRY(const auto response,
      run.admin().ask<wire::DeleteAclsResponse>("deleteAcls", Route::controller(), request, [](const auto& response) {
        return first_code(response.filter_results);
      }));
  TRY_VOID(each_outcome(response.filter_results));
  for (const auto& result : response.filter_results) TRY_VOID(each_outcome(result.matching_acls));
  until_acls_known(run.admin(), filter, rules, 0);
  if (run.is_native()) print_removed(run, filter, response);
  return {};
}

// `principal` empty: of all.
void print_acls(Invocation& run, Acls acls, const std::string& principal) {
  for (auto& [resource, rules] : acls) {
    if (!principal.empty()) std::erase_if(rules, [&](const AclRule& rule) { return rule.principal != principal; });
    if (!rules.empty()) run.print("Current ACLs for resource `{}`:\n{}\n", resource.text(), rule_lines(rules));
    for (const AclRule& rule : rules) run.row(json_of(resource, rule));
  }
}

Result<void> list_acls(Invocation& run, Acls filters) {
  Names named = run.given.values("principal");
  std::erase(named, "");
  TRY(named, principals(named));
  if (filters.empty()) filters[{}];
  Acls acls;
  for (const auto& [filter, none] : filters) {
    TRY(Acls found, ask_acls(run.admin(), filter));
    acls.merge(found);
  }
  if (named.empty()) print_acls(run, acls, "");
  const auto hash = [](std::string_view one) {
    return 31 * java_hash(one.substr(0, one.find(':'))) + java_hash(one.substr(one.find(':') + 1));
  };
  for (const std::string& principal : hash_order_by(hash_order(named), hash)) {
    run.print("ACLs for principal `{}`\n", principal);
    print_acls(run, acls, principal);
  }
  return {};
}

Result<void> refuse_useless_denials(const Acls& acls) {
  for (const auto& [resource, rules] : acls) {
    for (const AclRule& rule : rules) {
      const auto reason =
          security::why_deny_never_matches({resource.type, resource.name.value_or(""), resource.pattern, rule.principal,
                                            rule.host, rule.operation, rule.permission});
      if (reason) return mistake("This ACL would deny nothing: {}. --force adds it anyway.", *reason);
    }
  }
  return {};
}

Result<void> act_on_acls(Invocation& run) {
  TRY(const Acls acls, acls_of(run));
  if (run.has("list")) return list_acls(run, acls);
  if (run.has("add") && run.is_native() && !run.has("force")) TRY_VOID(refuse_useless_denials(acls));
  for (const auto& [resource, rules] : acls) TRY_VOID((run.has("add") ? add_acls : remove_acls)(run, resource, rules));
  return {};
}

int report_acls(Invocation& run, const Error& error) {
  run.print("Error while executing ACL command: {}\n", run.explained(error));
  return 1;
}

}  // namespace

AdminTool acls_tool() {
  static constexpr Option flags[] = {
      {.name = "--list", .help = "Lists the ACLs of the given resources, or all ACLs.", .is_action = true},
      {.name = "--add", .help = "Adds an ACL for each resource, principal, host and operation.", .is_action = true},
      {.name = "--remove",
       .help = "Removes the matching ACLs. Without a principal, removes all ACLs of the resources.",
       .is_action = true},
      {.name = "--force",
       .help = "Removes ACLs without asking for confirmation. Adds a denial that no request can match."},
      {.name = "--topic",
       .value = "name",
       .repeated = true,
       .help = "The topic that the ACLs apply to. * means all topics."},
      {.name = "--group",
       .value = "id",
       .repeated = true,
       .help = "The group that the ACLs apply to. * means all groups."},
      {.name = "--cluster", .help = "Applies the ACLs to the cluster."},
      {.name = "--transactional-id",
       .value = "id",
       .repeated = true,
       .help = "The transactional id that the ACLs apply to. * means all ids."},
      {.name = "--delegation-token",
       .value = "id",
       .repeated = true,
       .help = "The delegation token that the ACLs apply to. * means all tokens."},
      {.name = "--user-principal",
       .value = "principal",
       .repeated = true,
       .help = "The user that the ACLs apply to, for creating or describing that user's tokens."},
      {.name = "--resource-pattern-type",
       .value = "literal|prefixed|any|match",
       .help = "How resource names are matched. Default: literal. With --list and --remove, any selects literal and "
               "prefixed ACLs, and match selects every ACL that applies to the name."},
      {.name = "--allow-principal",
       .value = "type:name",
       .repeated = true,
       .help = "The principal to allow. User:* means all users."},
      {.name = "--deny-principal",
       .value = "type:name",
       .repeated = true,
       .help = "The principal to deny. A denial overrides any ACL that allows access."},
      {.name = "--allow-host",
       .value = "address",
       .repeated = true,
       .help = "The host from which access is allowed. Default: all hosts."},
      {.name = "--deny-host",
       .value = "address",
       .repeated = true,
       .help = "The host from which access is denied. Default: all hosts."},
      {.name = "--operation",
       .value = "operation",
       .repeated = true,
       .help = "Read, Write, Create, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs, "
               "IdempotentWrite, CreateTokens, DescribeTokens, TwoPhaseCommit or All. Default: All."},
      {.name = "--producer",
       .help = "Selects a producer's operations: Write, Describe and Create on topics, and Write and Describe on "
               "transactional ids."},
      {.name = "--idempotent", .help = "With --producer, also selects IdempotentWrite on the cluster."},
      {.name = "--consumer",
       .help = "Selects a consumer's operations: Read and Describe on topics, and Read on groups."},
      {.name = "--principal",
       .value = "type:name",
       .value_optional = true,
       .repeated = true,
       .help = "Lists only the ACLs of this principal."},
  };
  return {.program = "kafka-acls",
          .purpose = "Lists, adds and removes access control lists (ACLs).",
          .flags = flags,
          .controllers = true,
          .looking = {"list"},
          .what_stays = "Completed ACL changes are not undone; --list shows them.",
          .check = check_acls,
          .act = act_on_acls,
          .report = report_acls,
          .native = {.changes_cluster = without("--list"),
                     .examples = {{"Allow a user to produce to a topic",
                                   "castellan acls add --allow-principal User:alice --producer --topic orders"},
                                  {"List the ACLs of a topic", "castellan acls list --topic orders"}}}};
}

}  // namespace castellan::cli::admin
