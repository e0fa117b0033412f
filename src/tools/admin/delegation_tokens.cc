// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-delegation-tokens.

#include <algorithm>
#include <ctime>

#include "common/base/base64.h"
#include "protocol/wire/messages/create_delegation_token_request.h"
#include "protocol/wire/messages/create_delegation_token_response.h"
#include "protocol/wire/messages/describe_delegation_token_request.h"
#include "protocol/wire/messages/describe_delegation_token_response.h"
#include "protocol/wire/messages/expire_delegation_token_request.h"
#include "protocol/wire/messages/expire_delegation_token_response.h"
#include "protocol/wire/messages/renew_delegation_token_request.h"
#include "protocol/wire/messages/renew_delegation_token_response.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {
namespace {

using Token = wire::DescribeDelegationTokenResponse::DescribedDelegationToken;

Result<void> check_tokens(Invocation& run) {
  const Parsed& given = run.given;
  if (given.count({"create", "renew", "expire", "describe"}) != 1)
    return given.usage("Command must include exactly one action: --create, --renew, --expire or --describe");
  TRY_VOID(given.require({"bootstrap-server", "command-config"}));
  if (run.has("create")) TRY_VOID(given.require({"max-life-time-period"}));
  if (run.has("renew")) TRY_VOID(given.require({"hmac", "renew-time-period"}));
  if (run.has("expire")) TRY_VOID(given.require({"hmac", "expiry-time-period"}));
  TRY_VOID(given.exclude("create", {"hmac", "renew-time-period", "expiry-time-period"}));
  TRY_VOID(
      given.exclude("renew", {"renewer-principal", "max-life-time-period", "expiry-time-period", "owner-principal"}));
  TRY_VOID(given.exclude("expire", {"max-life-time-period", "renew-time-period", "owner-principal"}));
  return given.exclude("describe", {"renew-time-period", "max-life-time-period", "hmac", "expiry-time-period"});
}

// In the time zone of this machine.
std::string token_date(int64_t milliseconds) {
  const time_t seconds = milliseconds / 1000;
  tm parts{};
  ::localtime_r(&seconds, &parts);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M", &parts)};
}

template <class Principal>
std::vector<Principal> principals_on_wire(const Names& names) {
  std::vector<Principal> all;
  for (const std::string& name : names)
    all.push_back({name.substr(0, name.find(':')), name.substr(name.find(':') + 1)});
  return all;
}

void print_tokens(Invocation& run, const std::vector<Token>& tokens) {
  constexpr std::string_view line = "\n{:<15} {:<30} {:<15} {:<15} {:<25} {:<15} {:<15} {:<15}\n";
  run.print(line, "TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE");
  for (const Token& token : tokens) {
    const std::string owner = token.principal_type + ":" + token.principal_name;
    const std::string requester = token.token_requester_principal_type + ":" + token.token_requester_principal_name;
    Names renewers;
    for (const auto& one : token.renewers) renewers.push_back(one.principal_type + ":" + one.principal_name);
    run.print(line, token.token_id, to_base64(token.hmac), owner, requester, "[" + joined(renewers, ", ") + "]",
              token_date(token.issue_timestamp), token_date(token.expiry_timestamp), token_date(token.max_timestamp));
    run.row(Json::object()
                .set("tokenId", token.token_id)
                .set("hmac", to_base64(token.hmac))
                .set("owner", owner)
                .set("requester", requester)
                .set("renewers", renewers)
                .set("issueTimestamp", token.issue_timestamp)
                .set("expiryTimestamp", token.expiry_timestamp)
                .set("maxTimestamp", token.max_timestamp));
  }
}

Result<std::vector<Token>> ask_tokens(Admin& admin, const Route& route, const Names& owners) {
  wire::DescribeDelegationTokenRequest request{std::nullopt};
  if (!owners.empty())
    request.owners = principals_on_wire<wire::DescribeDelegationTokenRequest::DescribeDelegationTokenOwner>(owners);
  TRY(auto response, admin.ask<wire::DescribeDelegationTokenResponse>("describeDelegationToken", route, request));
  TRY_VOID(outcome(response.error_code));
  return std::move(response.tokens);
}

// `expiry` none: until it is gone.
void until_token_known(Admin& admin, const Bytes& hmac, std::optional<int64_t> expiry) {
  admin.until_known([&](const Route& broker) -> Result<bool> {
    TRY(const auto tokens, ask_tokens(admin, broker, {}));
    const auto token = std::ranges::find(tokens, hmac, &Token::hmac);
    return token == tokens.end() ? !expiry : token->expiry_timestamp == expiry;
  });
}

Result<void> create_token(Invocation& run, const Names& owners) {
  using Renewer = wire::CreateDelegationTokenRequest::CreatableRenewers;
  TRY(const Names renewers, principals(run.given.values("renewer-principal")));
  TRY(const int64_t life, run.given.long_number("max-life-time-period", -1));
  run.print("Calling create token operation with renewers :[{}] , max-life-time-period :{}\n", joined(renewers, ", "),
            life);
  const Renewer owner = owners.empty() ? Renewer() : principals_on_wire<Renewer>(owners).front();
  const wire::CreateDelegationTokenRequest request{owner.principal_type, owner.principal_name,
                                                   principals_on_wire<Renewer>(renewers), life};
  TRY(const auto made, run.admin().ask<wire::CreateDelegationTokenResponse>("createDelegationToken", Route::broker(),
                                                                            request, top_code));
  TRY_VOID(outcome(made.error_code));
  run.print("Created delegation token with tokenId : {}\n", made.token_id);
  print_tokens(
      run, {{made.principal_type, made.principal_name, made.token_requester_principal_type,
             made.token_requester_principal_name, made.issue_timestamp_ms, made.expiry_timestamp_ms,
             made.max_timestamp_ms, made.token_id, made.hmac,
             principals_on_wire<wire::DescribeDelegationTokenResponse::DescribedDelegationTokenRenewer>(renewers)}});
  until_token_known(run.admin(), made.hmac, made.expiry_timestamp_ms);
  return {};
}

template <class Request, class Response>
Result<void> change_expiry(Invocation& run, const std::string& verb, FlagName flag) {
  TRY(const int64_t period, run.given.long_number(flag, -1));
  run.print("Calling {0} token operation with hmac :{1} , {0}-time-period :{2}\n", verb, run.value("hmac"), period);
  const auto hmac = decode_base64(run.value("hmac"));
  if (!hmac) return mistake("Illegal base64 in --hmac");
  TRY(const auto response,
      run.admin().ask<Response>(verb + "DelegationToken", Route::broker(), Request{*hmac, period}, top_code));
  TRY_VOID(outcome(response.error_code));
  run.print("Completed {} operation. New expiry date : {}", verb, token_date(response.expiry_timestamp_ms));
  until_token_known(run.admin(), *hmac,
                    verb == "expire" && period < 0 ? std::nullopt : std::optional(response.expiry_timestamp_ms));
  return {};
}

Result<void> act_on_tokens(Invocation& run) {
  if (run.has("renew"))
    return change_expiry<wire::RenewDelegationTokenRequest, wire::RenewDelegationTokenResponse>(run, "renew",
                                                                                                "renew-time-period");
  if (run.has("expire"))
    return change_expiry<wire::ExpireDelegationTokenRequest, wire::ExpireDelegationTokenResponse>(run, "expire",
                                                                                                  "expiry-time-period");
  TRY(const Names owners, principals(run.given.values("owner-principal")));
  if (run.has("create")) return create_token(run, owners);
  if (owners.empty()) run.print("Calling describe token operation for current user.\n");
  else run.print("Calling describe token operation for owners: [{}]\n", joined(owners, ", "));
  TRY(const auto tokens, ask_tokens(run.admin(), Route::broker(), owners));
  run.print("Total number of tokens : {}", tokens.size());
  print_tokens(run, tokens);
  return {};
}

}  // namespace

AdminTool delegation_tokens_tool() {
  static constexpr Option flags[] = {
      {.name = "--create", .help = "Creates a token.", .is_action = true},
      {.name = "--renew", .help = "Extends the expiry time of a token.", .is_action = true},
      {.name = "--expire", .help = "Shortens the expiry time of a token.", .is_action = true},
      {.name = "--describe", .help = "Shows the tokens that the user may see.", .is_action = true},
      {.name = "--owner-principal",
       .value = "type:name",
       .repeated = true,
       .help = "The owner of the new token, or of the tokens to describe."},
      {.name = "--renewer-principal",
       .value = "type:name",
       .repeated = true,
       .help = "Another principal that may renew the token."},
      {.name = "--max-life-time-period",
       .value = "milliseconds",
       .help = "The maximum lifetime of the token. -1 means the server's maximum."},
      {.name = "--renew-time-period",
       .value = "milliseconds",
       .help = "The time from now until the renewed token expires. -1 means the server's default."},
      {.name = "--expiry-time-period",
       .value = "milliseconds",
       .help = "The time from now until the token expires. -1 expires it immediately."},
      {.name = "--hmac", .value = "base64", .help = "The HMAC of the token to renew or expire."},
  };
  return {
      .program = "kafka-delegation-tokens",
      .purpose =
          "Manages delegation tokens, which clients use instead of a password. Requires a --command-config with "
          "credentials.",
      .flags = flags,
      .looking = {"describe"},
      .check = check_tokens,
      .act = act_on_tokens,
      .native = {
          .changes_cluster = without("--describe"),
          .examples = {
              {"Create a token for the user of a client file",
               "castellan delegation-tokens create --max-life-time-period -1 --command-config client.properties"}}}};
}

}  // namespace castellan::cli::admin
