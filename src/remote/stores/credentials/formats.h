// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Credentials, and the files and responses that contain them. Pure. No error message quotes its input.

#pragma once

#include <map>
#include <optional>

#include "common/base/result.h"
#include "common/base/time.h"

namespace castellan::stores {

struct Credentials {
  std::string key_id, secret, session_token;
  std::optional<WallTime> expiry;

  friend bool operator==(const Credentials&, const Credentials&) = default;
};

// It replaces each part of the credentials in a text that a server has sent.
std::string without_secrets(std::string text, const Credentials& credentials);

// The properties file of aws.credentials.file. Its keys may have the prefix rsm.config.storage.
Result<Credentials> parse_credentials_file(std::string_view text);

// The response of the container endpoint and of the instance metadata service.
Result<Credentials> parse_credentials_json(std::string_view text);

// The response to AssumeRoleWithWebIdentity.
Result<Credentials> parse_assumed_role(std::string_view text);

// The keys of one profile in ~/.aws/credentials, or in ~/.aws/config, where a section is called "profile NAME".
using Profile = std::map<std::string, std::string>;
Profile parse_profile(std::string_view text, std::string_view name, bool is_config_file);

}  // namespace castellan::stores
