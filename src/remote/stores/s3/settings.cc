// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/settings.h"

#include <algorithm>

#include "common/base/words.h"

namespace castellan::stores {
namespace {

constexpr std::string_view name_characters = "abcdefghijklmnopqrstuvwxyz0123456789-._ABCDEFGHIJKLMNOPQRSTUVWXYZ";

Result<std::string> required_name(Properties& properties, const std::string& key, std::string_view meaning) {
  TRY(std::string name, properties.required(key, meaning));
  if (name.starts_with("arn:"))
    return properties.refuse(key, "an ARN is not supported. Use the bucket's name, or the alias of its access point");
  if (name.find_first_not_of(name_characters) == name.npos) return name;
  return properties.refuse(
      key, fmt::format("'{}' may have only letters, digits, dots, hyphens and underscores", words::printable(name)));
}

// A wildcard certificate does not cover a name with a dot.
bool can_be_in_host(std::string_view bucket, const Url& endpoint) {
  const std::string_view allowed = name_characters.substr(0, endpoint.is_https ? 37 : 38);
  return !endpoint.has_ip_address() && bucket.size() >= 3 && bucket.size() <= 63 &&
         bucket.find_first_not_of(allowed) == bucket.npos;
}

Result<Url> bucket_url_of(Properties& properties, const Environment& environment, const S3Settings& settings) {
  const auto given = properties.text("s3.endpoint.url");
  auto endpoint = given ? parse_url(*given) : service_endpoint(environment, "s3", settings.region);
  if (!endpoint) return given ? properties.refuse("s3.endpoint.url", endpoint.error().message) : endpoint;
  if (endpoint->target.contains('?')) return properties.refuse("s3.endpoint.url", "the URL must not have a query");
  TRY(const auto path_style, properties.boolean("s3.path.style.access.enabled"));
  if (path_style.value_or(false) || !can_be_in_host(settings.bucket, *endpoint))
    return endpoint->with("/" + settings.bucket);
  Url url = endpoint->with("");
  url.host = settings.bucket + "." + url.host;
  url.authority = settings.bucket + "." + url.authority;
  return url;
}

Result<CredentialSettings::Kind> kind_of_class(const Properties& properties, std::string_view name) {
  using enum CredentialSettings::Kind;
  static constexpr std::pair<std::string_view, CredentialSettings::Kind> classes[] = {
      {"auth.credentials.DefaultCredentialsProvider", chain},
      {"auth.credentials.SystemPropertyCredentialsProvider", system_properties},
      {"auth.credentials.EnvironmentVariableCredentialsProvider", environment},
      {"auth.credentials.WebIdentityTokenFileCredentialsProvider", web_identity},
      {"services.sts.auth.StsWebIdentityTokenFileCredentialsProvider", web_identity},
      {"auth.credentials.ProfileCredentialsProvider", profile},
      {"auth.credentials.ContainerCredentialsProvider", container},
      {"auth.credentials.InstanceProfileCredentialsProvider", instance}};
  for (const auto& [known, kind] : classes) {
    if (name == fmt::format("software.amazon.awssdk.{}", known)) return kind;
  }
  return properties.refuse("aws.credentials.provider.class",
                           fmt::format("the Java class {} cannot be run here. Remove the key to use the default chain",
                                       words::printable(name)));
}

Result<CredentialSettings> credential_settings(Properties& properties) {
  const auto id = properties.text("aws.access.key.id"), secret = properties.text("aws.secret.access.key"),
             token = properties.text("aws.session.token"), file = properties.text("aws.credentials.file"),
             provider = properties.text("aws.credentials.provider.class");
  if (id.has_value() != secret.has_value() || (token && !id)) {
    return properties.refuse(id ? "aws.secret.access.key" : "aws.access.key.id",
                             "it is not set, but another part of the credentials is. Set the key id and the secret");
  }
  if (int{id.has_value()} + int{file.has_value()} + int{provider.has_value()} > 1) {
    return properties.refuse(
        file ? "aws.credentials.file" : "aws.credentials.provider.class",
        "set only one of aws.access.key.id, aws.credentials.file and aws.credentials.provider.class");
  }
  using Kind = CredentialSettings::Kind;
  if (id) return CredentialSettings{.kind = Kind::settings, .given = {*id, *secret, token.value_or("")}};
  if (file) return CredentialSettings{.kind = Kind::file, .file = *file};
  if (!provider) return CredentialSettings();
  TRY(const Kind kind, kind_of_class(properties, *provider));
  return CredentialSettings{.kind = kind};
}

Result<std::string> storage_class_of(Properties& properties) {
  const std::string name = properties.text("s3.storage.class").value_or("STANDARD");
  if (name == "GLACIER" || name == "DEEP_ARCHIVE") {
    return properties.refuse("s3.storage.class",
                             fmt::format("objects of {} cannot be read without a restore. Use GLACIER_IR", name));
  }
  if (name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") != name.npos) {
    return properties.refuse("s3.storage.class",
                             fmt::format("'{}' is not a storage class such as STANDARD_IA", words::printable(name)));
  }
  return name == "STANDARD" ? "" : name;
}

Result<std::optional<Duration>> timeout_of(Properties& properties, const std::string& key) {
  TRY(const auto milliseconds, properties.integer(key, 1, INT64_MAX));
  if (!milliseconds) return std::nullopt;
  return std::min<std::chrono::milliseconds>(std::chrono::milliseconds(*milliseconds), std::chrono::days(7));
}

}  // namespace

Result<S3Settings> parse_s3_settings(Properties& properties, const Environment& environment) {
  S3Settings settings;
  TRY(settings.bucket, required_name(properties, "s3.bucket.name", "the name of an existing bucket"));
  TRY(settings.region, required_name(properties, "s3.region", "the bucket's region, or us-east-1 if it has none"));
  TRY(settings.bucket_url, bucket_url_of(properties, environment, settings));
  TRY(settings.storage_class, storage_class_of(properties));
  TRY(const auto part_bytes, properties.integer("s3.multipart.upload.part.size", 5 << 20, INT32_MAX));
  settings.part_bytes = part_bytes.value_or(settings.part_bytes);
  TRY(settings.call_timeout, timeout_of(properties, "s3.api.call.timeout"));
  TRY(settings.attempt_timeout, timeout_of(properties, "s3.api.call.attempt.timeout"));
  TRY(const auto checks_certificate, properties.boolean("aws.certificate.check.enabled"));
  settings.checks_certificate = checks_certificate.value_or(true);
  TRY(const auto md5, properties.boolean("s3.legacy.md5.plugin.enabled"));
  settings.uses_only_md5 = md5.value_or(false);
  // Uploads and downloads are always checked.
  TRY_VOID(properties.boolean("aws.checksum.check.enabled"));
  TRY(settings.credentials, credential_settings(properties));
  return settings;
}

}  // namespace castellan::stores
