// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/storage/scram.h"

#include "common/base/base64.h"
#include "common/base/parse_number.h"
#include "common/config/loggable_key.h"
#include "metadata/authorizer/scram.h"
#include "protocol/wire/messages/user_scram_credential_record.h"

namespace castellan::cli {
namespace {

struct Mechanism {
  std::string_view name;
  security::ScramMechanism type;
};
constexpr Mechanism mechanisms[] = {{"SCRAM-SHA-256", security::ScramMechanism::SCRAM_SHA_256}, {"SCRAM-SHA-512", security::ScramMechanism::SCRAM_SHA_512}};
constexpr size_t salt_size = 24;

using Components = std::map<std::string, std::string>;

Result<Components> split_components(std::string_view text) {
  Components components;
  do {
    size_t comma = text.find(',');
    std::string_view component = text.substr(0, comma);
    text.remove_prefix(comma == std::string_view::npos ? text.size() : comma + 1);
    size_t equals = component.find('=');
    if (equals == std::string_view::npos) return fail(ErrorCode::INVALID_CONFIG, "No equals sign found in SCRAM component {}; a password cannot have a comma", components.size() + 1);
    std::string_view value = component.substr(equals + 1);
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"')) value = value.substr(1, value.size() - 2);
    components.insert_or_assign(std::string(component.substr(0, equals)), std::string(value));
  } while (!text.empty());
  return components;
}

std::optional<std::string> take(Components& components, const std::string& name) {
  auto node = components.extract(name);
  if (!node) return std::nullopt;
  return std::move(node.mapped());
}

}  // namespace

Result<wire::UserScramCredentialRecord> parse_scram_argument(std::string_view text, io::Entropy& entropy) {
  size_t equals = text.find('=');
  if (equals == std::string_view::npos) return fail(ErrorCode::INVALID_CONFIG, "Failed to find equals sign in SCRAM argument '{}'", text.substr(0, text.find_first_not_of("SCRAMHscramh-0123456789")));
  const Mechanism* mechanism = nullptr;
  for (const Mechanism& one : mechanisms) {
    if (one.name == text.substr(0, equals)) mechanism = &one;
  }
  if (!mechanism) return fail(ErrorCode::INVALID_CONFIG, "The add-scram mechanism {} is not supported.", text.substr(0, std::min(equals, text.find_first_of("[,: "))));
  std::string_view list = text.substr(equals + 1);
  if (!list.starts_with('[')) return fail(ErrorCode::INVALID_CONFIG, "Expected configuration string to start with [");
  if (!list.ends_with(']')) return fail(ErrorCode::INVALID_CONFIG, "Expected configuration string to end with ]");
  TRY(Components components, split_components(list.substr(1, list.size() - 2)));

  wire::UserScramCredentialRecord record;
  record.mechanism = static_cast<int8_t>(mechanism->type);
  auto name = take(components, "name");
  if (!name) return fail(ErrorCode::INVALID_CONFIG, "You must supply 'name' to add-scram");
  record.name = std::move(*name);
  auto salt = take(components, "salt");
  if (salt) {
    auto decoded = decode_base64(*salt);
    if (!decoded) return fail(ErrorCode::INVALID_CONFIG, "Failed to decode given salt: {}", *salt);
    record.salt = std::move(*decoded);
  } else {
    for (size_t i = 0; i < salt_size; i += 8) {
      uint64_t random = entropy.next();
      for (int byte = 0; byte < 8; ++byte) record.salt.push_back(static_cast<uint8_t>(random >> 8 * byte));
    }
  }
  record.iterations = security::scram_iterations_min;
  if (auto iterations = take(components, "iterations")) {
    const auto count = parse_number<int32_t>(*iterations);
    if (!count) return fail(ErrorCode::INVALID_CONFIG, "Failed to parse iterations count: {}", *iterations);
    record.iterations = *count;
  }
  auto password = take(components, "password");
  auto salted = take(components, "saltedpassword");
  if (!password && !salted) return fail(ErrorCode::INVALID_CONFIG, "You must supply one of 'password' or 'saltedpassword' to add-scram");
  if (!password && !salt) return fail(ErrorCode::INVALID_CONFIG, "You must supply 'salt' with 'saltedpassword' to add-scram");
  if (!components.empty()) {
    std::vector<std::string> unknown;
    for (const auto& [key, value] : components) unknown.push_back(config::loggable_key(key));
    return fail(ErrorCode::INVALID_CONFIG, "Unknown SCRAM configurations: {}", fmt::join(unknown, ", "));
  }
  if (record.iterations < security::scram_iterations_min) {
    return fail(ErrorCode::INVALID_CONFIG, "The 'iterations' value must be >= {} for add-scram using {}", security::scram_iterations_min, mechanism->name);
  }
  if (record.iterations > security::scram_iterations_max) {
    return fail(ErrorCode::INVALID_CONFIG, "The 'iterations' value must be <= {} for add-scram using {}", security::scram_iterations_max, mechanism->name);
  }
  Bytes key;
  if (password) {  // it wins over a salted one, as in Kafka
    key = security::scram_salted_password(mechanism->type, *password, record.salt, record.iterations);
  } else {
    auto decoded = decode_base64(*salted);
    if (!decoded) return fail(ErrorCode::INVALID_CONFIG, "Failed to decode given saltedPassword: it is not base64");
    key = std::move(*decoded);
  }
  security::ScramKeys keys = security::scram_keys(mechanism->type, key);
  record.stored_key = std::move(keys.stored_key);
  record.server_key = std::move(keys.server_key);
  return record;
}

}  // namespace castellan::cli
