// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/credentials/sources.h"

#include "remote/stores/credentials/services.h"

namespace castellan::stores {
namespace {

using CredentialKind = CredentialSettings::Kind;

Result<CredentialSource> fixed_source(Credentials credentials, std::string_view names) {
  if (credentials.key_id.empty() || credentials.secret.empty())
    return fail(ErrorCode::INVALID_CONFIG, "the store's credentials need both {}", names);
  return [credentials = std::move(credentials)](const io::Done<Credentials>& done) { done(credentials); };
}

// `read` runs now, so that a mistake stops the start, and then for each refresh.
Result<CredentialSource> rereading_source(const std::function<Result<Credentials>()>& read) {
  if (const auto first = read(); !first) return fail(ErrorCode::INVALID_CONFIG, "{}", first.error().message);
  return [read](const io::Done<Credentials>& done) { done(read()); };
}

Result<Credentials> read_credentials_file(const io::FileSystem& files, const std::string& path) {
  const auto text = read_trimmed_file(files, path);
  auto credentials = text ? parse_credentials_file(*text) : unexpected(text.error());
  if (credentials) return credentials;
  return fail(ErrorCode::INVALID_CONFIG, "aws.credentials.file={}: {}", path, credentials.error().message);
}

std::string profile_name(const Environment& environment) {
  const std::string name = environment("AWS_PROFILE");
  return name.empty() ? "default" : name;
}

Result<Profile> read_profile(const SourceSurroundings& world) {
  Profile profile;
  for (const bool is_config : {false, true}) {
    std::string path = world.environment(is_config ? "AWS_CONFIG_FILE" : "AWS_SHARED_CREDENTIALS_FILE");
    if (const std::string home = world.environment("HOME"); path.empty() && !home.empty())
      path = io::join(home, is_config ? ".aws/config" : ".aws/credentials");
    if (path.empty() || !world.files.exists(path)) continue;
    TRY(const std::string text, read_trimmed_file(world.files, path));
    profile.merge(parse_profile(text, profile_name(world.environment), is_config));
  }
  return profile;
}

// These keys of a profile ask for a kind of credentials that Castellan does not have.
std::string_view unsupported_key(const Profile& profile) {
  for (const char* key : {"role_arn", "credential_process", "sso_session", "sso_start_url"}) {
    if (profile.contains(key)) return key;
  }
  return {};
}

Result<CredentialSource> profile_source(const SourceSurroundings& world) {
  TRY(Profile first, read_profile(world));
  if (first.contains("web_identity_token_file"))
    return web_identity_source({first["role_arn"], first["web_identity_token_file"], first["role_session_name"]},
                               world);
  return rereading_source([world]() -> Result<Credentials> {
    TRY(Profile profile, read_profile(world));
    const std::string name = profile_name(world.environment);
    if (const auto key = unsupported_key(profile); !key.empty()) {
      return fail(ErrorCode::INVALID_CONFIG,
                  "the AWS profile {} has {}, which is not supported. Give it keys or a web_identity_token_file", name,
                  key);
    }
    Credentials keys{profile["aws_access_key_id"], profile["aws_secret_access_key"], profile["aws_session_token"]};
    if (!keys.key_id.empty() && !keys.secret.empty()) return keys;
    return fail(ErrorCode::INVALID_CONFIG, "the AWS profile {} needs aws_access_key_id and aws_secret_access_key",
                name);
  });
}

Result<CredentialKind> first_configured(const SourceSurroundings& world) {
  const auto has = [&](const char* name) { return !world.environment(name).empty(); };
  if (has("aws.accessKeyId")) return CredentialKind::system_properties;
  if (has("AWS_ACCESS_KEY_ID")) return CredentialKind::environment;
  if (has("AWS_WEB_IDENTITY_TOKEN_FILE")) return CredentialKind::web_identity;
  TRY(const Profile profile, read_profile(world));
  if (profile.contains("aws_access_key_id") || !unsupported_key(profile).empty()) return CredentialKind::profile;
  if (has("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") || has("AWS_CONTAINER_CREDENTIALS_FULL_URI"))
    return CredentialKind::container;
  return CredentialKind::instance;
}

}  // namespace

Result<CredentialSource> make_credential_source(const CredentialSettings& settings, const SourceSurroundings& world) {
  const Environment& variable = world.environment;
  switch (settings.kind) {
    case CredentialKind::settings: return fixed_source(settings.given, "aws.access.key.id and aws.secret.access.key");
    case CredentialKind::file:
      return rereading_source(
          [&files = world.files, path = settings.file] { return read_credentials_file(files, path); });
    case CredentialKind::system_properties:
      return fixed_source({variable("aws.accessKeyId"), variable("aws.secretAccessKey"), variable("aws.sessionToken")},
                          "-Daws.accessKeyId and -Daws.secretAccessKey");
    case CredentialKind::environment:
      return fixed_source(
          {variable("AWS_ACCESS_KEY_ID"), variable("AWS_SECRET_ACCESS_KEY"), variable("AWS_SESSION_TOKEN")},
          "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    case CredentialKind::web_identity:
      return web_identity_source(
          {variable("AWS_ROLE_ARN"), variable("AWS_WEB_IDENTITY_TOKEN_FILE"), variable("AWS_ROLE_SESSION_NAME")},
          world);
    case CredentialKind::profile: return profile_source(world);
    case CredentialKind::container: return container_source(world);
    case CredentialKind::instance: return instance_source(world);
    case CredentialKind::chain: break;
  }
  TRY(const CredentialKind kind, first_configured(world));
  return make_credential_source({.kind = kind}, world);
}

}  // namespace castellan::stores
