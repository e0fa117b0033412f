// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-configs for users, clients and addresses: quotas and SCRAM credentials.

#include <algorithm>

#include "common/base/trimmed.h"
#include "common/config/limit.h"
#include "metadata/authorizer/scram.h"
#include "protocol/wire/messages/alter_client_quotas_request.h"
#include "protocol/wire/messages/alter_client_quotas_response.h"
#include "protocol/wire/messages/alter_user_scram_credentials_request.h"
#include "protocol/wire/messages/alter_user_scram_credentials_response.h"
#include "protocol/wire/messages/describe_client_quotas_request.h"
#include "protocol/wire/messages/describe_client_quotas_response.h"
#include "protocol/wire/messages/describe_user_scram_credentials_request.h"
#include "protocol/wire/messages/describe_user_scram_credentials_response.h"
#include "tools/admin/config_entities.h"

namespace castellan::cli::admin {
namespace {

using QuotaEntry = wire::DescribeClientQuotasResponse::EntryData;
using ScramUser = wire::DescribeUserScramCredentialsResponse::DescribeUserScramCredentialsResult;

std::string quota_type(const std::string& type) {
  return type == "users" ? "user" : type == "clients" ? "client-id" : "ip";
}
std::optional<std::string> quota_name(const std::string& name) {
  return name.empty() ? std::nullopt : std::optional(name);
}

// Its number on the wire; 0 for another key.
int8_t scram_number(std::string_view key) {
  return static_cast<int8_t>(key == "SCRAM-SHA-256" ? 1 : key == "SCRAM-SHA-512" ? 2 : 0);
}

bool is_quota_key(const Entities& entities, std::string_view key) {
  if (entities.type() == "ips") return key == "connection_creation_rate";
  return key == "producer_byte_rate" || key == "consumer_byte_rate" || key == "request_percentage" ||
         key == "controller_mutation_rate";
}

Result<std::vector<QuotaEntry>> ask_quotas(Admin& admin, const Route& route, const Entities& entities) {
  enum Match : int8_t { exact, the_default, any };
  if (entities.names.size() > entities.types.size()) return mistake("More entity names specified than entity types");
  wire::DescribeClientQuotasRequest request{.strict = true};
  for (size_t i = 0; i < entities.types.size(); ++i) {
    const auto name = i < entities.names.size() ? quota_name(entities.names[i]) : std::nullopt;
    request.components.push_back({quota_type(entities.types[i]),
                                  name                        ? exact
                                  : i < entities.names.size() ? the_default
                                                              : any,
                                  name});
  }
  TRY(auto response, admin.ask<wire::DescribeClientQuotasResponse>("describeClientQuotas", route, request));
  TRY_VOID(outcome(response.error_code, response.error_message));
  return std::move(response.entries).value_or(std::vector<QuotaEntry>());
}

std::optional<double> quota_in(const std::vector<QuotaEntry>& entries, const std::string& key) {
  if (entries.empty()) return std::nullopt;
  for (const auto& one : entries.front().values) {
    if (one.key == key) return one.value;
  }
  return std::nullopt;
}

Result<std::vector<ScramUser>> ask_scram_users(Admin& admin, const Route& route, const Names& users) {
  wire::DescribeUserScramCredentialsRequest request;
  auto& asked = request.users.emplace();
  for (const std::string& user : users) asked.push_back({user});
  TRY(auto response,
      admin.ask<wire::DescribeUserScramCredentialsResponse>("describeUserScramCredentials", route, request));
  TRY_VOID(outcome(response.error_code, response.error_message));
  return std::move(response.results);
}

void print_quotas(Invocation& run, const QuotaEntry& entry) {
  Names who, values;
  Json entity = Json::object(), quotas = Json::object();
  for (const std::string_view type : {"user", "client-id", "ip"}) {
    for (const auto& part : entry.entity) {
      if (part.entity_type != type) continue;
      const std::string_view label = type == "user" ? "user-principal" : type;
      const std::string name = part.entity_name.value_or("");
      who.push_back(name.empty() ? fmt::format("the default {}", label) : fmt::format("{} '{}'", label, name));
      entity.set(type, part.entity_name);
    }
  }
  for (const auto& one :
       hash_order_by(entry.values, [](const auto& value) { return java_hash(value.key); }, entry.values.size())) {
    values.push_back(one.key + "=" + config::java_double_text(one.value));
    quotas.set(one.key, one.value);
  }
  run.print("Quota configs for {} are {}\n", joined(who, ", "), joined(values, ", "));
  run.row(Json::object().set("entity", entity).set("quotas", quotas));
}

void print_scram_user(Invocation& run, const ScramUser& user) {
  if (const auto found = outcome(user.error_code, user.error_message); !found) {
    if (found.error().code == ErrorCode::RESOURCE_NOT_FOUND) return;
    run.note_failure();
    return run.print("Error retrieving SCRAM credential configs for user-principal '{}': ExecutionException: {}\n",
                     user.user, run.text_of(found.error()));
  }
  Names texts;
  Json iterations = Json::object();
  for (const auto& one : user.credential_infos) {
    const std::string_view name = one.mechanism == 1   ? "SCRAM-SHA-256"
                                  : one.mechanism == 2 ? "SCRAM-SHA-512"
                                                       : "UNKNOWN";
    texts.push_back(fmt::format("{}=iterations={}", name, one.iterations));
    iterations.set(name, one.iterations);
  }
  run.print("SCRAM credential configs for user-principal '{}' are {}\n", user.user, joined(texts, ", "));
  run.row(Json::object().set("entity", Json::object().set("user", user.user)).set("scramIterations", iterations));
}

Result<void> change_quotas(Admin& admin, const Entities& entities, const ConfigChanges& changes) {
  TRY(const auto before, ask_quotas(admin, Route::broker(), entities));
  Names missing = changes.deleted;
  std::erase_if(missing, [&](const std::string& key) { return quota_in(before, key).has_value(); });
  if (!missing.empty()) return mistake("Invalid config(s): {}", joined(missing));
  wire::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (size_t i = 0; i < entities.types.size(); ++i)
    entry.entity.push_back({quota_type(entities.types[i]), quota_name(entities.names[i])});
  for (const auto& [key, text] : changes.added) {
    char* end = nullptr;
    entry.ops.push_back({key, std::strtod(text.c_str(), &end), false});
    if (end == text.c_str() || !trimmed(end).empty())
      return mistake("Cannot parse quota configuration value for {}: {}", key, text);
  }
  for (const std::string& key : changes.deleted) entry.ops.push_back({key, 0, true});
  TRY(const auto response, admin.ask<wire::AlterClientQuotasResponse>("alterClientQuotas", Route::broker(), request));
  TRY_VOID(first_outcome(response.entries));
  admin.until_known([&](const Route& broker) -> Result<bool> {
    TRY(const auto now, ask_quotas(admin, broker, entities));
    return std::ranges::all_of(entry.ops, [&](const auto& one) {
      return one.remove ? !quota_in(now, one.key) : quota_in(now, one.key) == one.value;
    });
  });
  return {};
}

// "iterations=8192,password=..." or "password=...". No error repeats the text.
Result<wire::AlterUserScramCredentialsRequest::ScramCredentialUpsertion> scram_credential(const std::string& user,
                                                                                          const std::string& mechanism,
                                                                                          std::string_view text,
                                                                                          io::Entropy& entropy) {
  constexpr std::string_view iterations_key = "iterations=", password_key = "password=";
  int32_t iterations = -1;
  if (const size_t comma = text.find(','); text.starts_with(iterations_key) && comma != std::string_view::npos) {
    TRY(iterations, integer(text.substr(0, comma).substr(iterations_key.size())));
    text.remove_prefix(comma + 1);
  }
  if (!text.starts_with(password_key))
    return mistake("Invalid credential property {}: the form is [iterations=N,password=...]", mechanism);
  text.remove_prefix(password_key.size());
  if (iterations == -1) iterations = security::scram_iterations_min;
  if (iterations < security::scram_iterations_min)
    return mistake("Iterations {} is less than the minimum {} required for {}", iterations,
                   security::scram_iterations_min, mechanism);
  if (iterations > security::scram_iterations_max)
    return fail(ErrorCode::UNACCEPTABLE_CREDENTIAL, "Too many iterations");
  if (text.empty()) return fail(ErrorCode::UNACCEPTABLE_CREDENTIAL, "Password must not be empty");
  const std::string random = random_uuid(entropy).text();
  const Bytes salt(random.begin(), random.end());
  const int8_t number = scram_number(mechanism);
  return {{user, number, iterations, salt,
           security::scram_salted_password(static_cast<security::ScramMechanism>(number), text, salt, iterations)}};
}

Result<void> change_credentials(Invocation& run, const std::string& user, const ConfigChanges& changes) {
  wire::AlterUserScramCredentialsRequest request;
  for (const std::string& key : changes.deleted) request.deletions.push_back({user, scram_number(key)});
  for (const auto& [key, text] : changes.added) {
    TRY(request.upsertions.emplace_back(), scram_credential(user, key, text, run.environment.entropy));
  }
  TRY(const auto response, run.admin().ask<wire::AlterUserScramCredentialsResponse>(
                               "alterUserScramCredentials", Route::broker(), request,
                               [](const auto& response) { return first_code(response.results); }));
  TRY_VOID(each_outcome(response.results));
  run.admin().until_known([&](const Route& broker) -> Result<bool> {
    TRY(const auto users, ask_scram_users(run.admin(), broker, {user}));
    std::map<int32_t, int32_t> iterations;
    for (const ScramUser& one : users) {
      for (const auto& info : one.credential_infos) iterations[info.mechanism] = info.iterations;
    }
    return std::ranges::all_of(request.deletions, [&](const auto& one) { return iterations[one.mechanism] == 0; }) &&
           std::ranges::all_of(request.upsertions,
                               [&](const auto& one) { return iterations[one.mechanism] == one.iterations; });
  });
  return {};
}

Result<void> check_quota_keys(const Entities& entities, Names keys, std::string_view verb) {
  const bool user = entities.types == Names{"users"};
  std::erase_if(
      keys, [&](const std::string& key) { return is_quota_key(entities, key) || (user && scram_number(key) != 0); });
  if (keys.empty()) return {};
  if (entities.type() == "ips") {
    return mistake(
        "Only connection quota configs can be added for 'ips' using --bootstrap-server. Unexpected config names: {}",
        joined(hash_order(keys), ", "));
  }
  return mistake("Only quota {}configs can be {} for '{}' using --bootstrap-server. Unexpected config names: {}",
                 user ? "and SCRAM credential " : "", verb, user ? "users" : "clients", joined(hash_order(keys)));
}

}  // namespace

Result<void> describe_quotas(Invocation& run, const Entities& entities) {
  TRY(const auto entries, ask_quotas(run.admin(), Route::broker(), entities));
  const auto hash = [](const QuotaEntry& entry) {
    uint32_t sum = 31;
    for (const auto& part : entry.entity) sum += java_hash(part.entity_type) ^ java_hash(part.entity_name.value_or(""));
    return sum;
  };
  for (const QuotaEntry& entry : hash_order_by(entries, hash, entries.size())) print_quotas(run, entry);
  if (entities.types != Names{"users"} || contains(entities.names, "")) return {};
  TRY(const auto users, ask_scram_users(run.admin(), Route::broker(), entities.names));
  for (const ScramUser& user : users) print_scram_user(run, user);
  return {};
}

Result<void> alter_quotas(Invocation& run, const Entities& entities, const ConfigChanges& changes) {
  Names keys = keys_in(changes.added);
  TRY_VOID(check_quota_keys(entities, keys, "added"));
  TRY_VOID(check_quota_keys(entities, changes.deleted, "deleted"));
  keys.insert(keys.end(), changes.deleted.begin(), changes.deleted.end());
  const auto credentials = std::ranges::count_if(keys, scram_number);
  if (credentials == 0) return change_quotas(run.admin(), entities, changes);
  if (entities.names.front().empty())
    return mistake(
        "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using "
        "--bootstrap-server.");
  if (credentials < std::ssize(keys))
    return mistake(
        "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.");
  return change_credentials(run, entities.names.front(), changes);
}

}  // namespace castellan::cli::admin
