// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A Secret is mounted as a folder with one file for each key. The key is a user's name, and its value the password.

#include <ostream>

#include "client/admin/admin.h"
#include "common/base/trimmed.h"
#include "metadata/authorizer/scram.h"
#include "protocol/wire/messages/alter_user_scram_credentials_request.h"
#include "protocol/wire/messages/alter_user_scram_credentials_response.h"
#include "protocol/wire/messages/describe_user_scram_credentials_request.h"
#include "protocol/wire/messages/describe_user_scram_credentials_response.h"
#include "system/io/posix/small_file.h"
#include "tools/pod/commands.h"

namespace castellan::cli::pod {
namespace {

using Passwords = std::map<std::string, std::string>;

// Finds users that somebody else has added or deleted.
constexpr std::chrono::minutes comparison_interval{1};

Result<Passwords> read_passwords(const std::string& folder, const io::FileSystem& files) {
  TRY(const auto entries, files.list(folder));
  Passwords passwords;
  for (const io::DirectoryEntry& entry : entries) {
    if (entry.name.starts_with("..")) continue;  // the kubelet's own entries
    TRY(const std::string text, io::read_small_file(io::join(folder, entry.name)));
    // An empty password counts as no user.
    if (const auto password = trimmed(text, "\r\n"); !password.empty()) passwords.emplace(entry.name, password);
  }
  return passwords;
}

// The cluster cannot show a password, so `applied` says which ones it has.
Result<void> apply_passwords(const Passwords& wanted, const Passwords& applied, const Parsed& parsed,
                             Environment& environment) {
  using client::admin::Route;
  const auto mechanism = parsed.find("mechanism") == "SCRAM-SHA-256" ? security::ScramMechanism::SCRAM_SHA_256
                                                                     : security::ScramMechanism::SCRAM_SHA_512;
  const auto number = static_cast<int8_t>(mechanism);
  TRY(auto options, connection_of(parsed, *parsed.find("bootstrap-server")));
  client::admin::Admin admin(std::move(options));
  TRY(const auto existing, admin.ask<wire::DescribeUserScramCredentialsResponse>(
                               "describeUserScramCredentials", Route::broker(),
                               wire::DescribeUserScramCredentialsRequest{.users = std::nullopt}));
  TRY_VOID(client::outcome(existing.error_code, existing.error_message));
  wire::AlterUserScramCredentialsRequest request;
  Passwords changed = wanted;
  for (const auto& user : existing.results) {
    if (std::ranges::none_of(user.credential_infos, [number](const auto& info) { return info.mechanism == number; }))
      continue;
    if (!wanted.contains(user.user)) {
      if (parsed.has("delete-others")) request.deletions.push_back({user.user, number});
    } else if (applied.contains(user.user) && applied.at(user.user) == wanted.at(user.user)) {
      changed.erase(user.user);
    }
  }
  for (const auto& [user, password] : changed) {
    const std::string random = random_uuid(environment.entropy).text();
    const Bytes salt(random.begin(), random.end());
    constexpr int32_t iterations = security::scram_iterations_min;
    request.upsertions.push_back(
        {user, number, iterations, salt, security::scram_salted_password(mechanism, password, salt, iterations)});
  }
  if (request.deletions.empty() && request.upsertions.empty()) return {};
  TRY(const auto response,
      admin.ask<wire::AlterUserScramCredentialsResponse>("alterUserScramCredentials", Route::broker(), request));
  TRY_VOID(client::admin::each_outcome(response.results));
  for (const auto& user : request.upsertions) environment.out << "Set the password of " << user.name << std::endl;
  for (const auto& user : request.deletions) environment.out << "Deleted the user " << user.name << std::endl;
  return {};
}

}  // namespace

Result<void> sync_users(const Parsed& parsed, Environment& environment) {
  TRY_VOID(connection_of(parsed, *parsed.find("bootstrap-server")));
  Passwords applied;
  MonotonicTime next_comparison;
  for (Retry retry(environment);;) {
    const auto wanted = read_passwords(*parsed.find("users"), environment.files);
    Result<void> done = wanted ? Result<void>() : unexpected(wanted.error());
    if (wanted && (*wanted != applied || environment.clock.monotonic() >= next_comparison)) {
      done = apply_passwords(*wanted, applied, parsed, environment);
      // After a failure, any part of the request may have been applied.
      applied = done ? *wanted : Passwords();
      next_comparison = done ? environment.clock.monotonic() + comparison_interval : MonotonicTime();
    }
    retry.pause(done ? "" : done.error().message);
  }
}

}  // namespace castellan::cli::pod
