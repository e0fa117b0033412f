// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings of the S3 back end. They have the names and defaults of Aiven's plug-in. Pure.

#pragma once

#include "remote/stores/credentials/sources.h"
#include "remote/stores/properties.h"

namespace castellan::stores {

struct S3Settings {
  std::string bucket, region;
  Url bucket_url;             // The bucket is in its host or in its path, which does not end with a slash.
  std::string storage_class;  // It is empty for the default, which some stores do not know by name.
  uint64_t part_bytes = 25 << 20;
  std::optional<Duration> call_timeout, attempt_timeout;
  bool checks_certificate = true;
  bool uses_only_md5 = false;
  CredentialSettings credentials;
};

// INVALID_CONFIG names the key, and never a secret.
Result<S3Settings> parse_s3_settings(Properties& properties, const Environment& environment);

}  // namespace castellan::stores
