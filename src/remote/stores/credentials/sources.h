// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where credentials come from. The default chain takes the first source that is configured, in the order of the AWS
// SDK for Java. If that source fails, no later one is asked: it would be another identity.
//
// A source is made on any thread, and then called on the transport's thread. Its callback may run inside the call.

#pragma once

#include "remote/stores/credentials/formats.h"
#include "remote/stores/environment.h"
#include "remote/stores/http/transport.h"
#include "system/io/file.h"

namespace castellan::stores {

using CredentialSource = std::function<void(const io::Done<Credentials>& done)>;

struct CredentialSettings {
  enum class Kind { chain, settings, file, system_properties, environment, web_identity, profile, container, instance };
  Kind kind = Kind::chain;
  Credentials given;  // These are for Kind::settings.
  std::string file;   // It is for Kind::file.
};

// The transport and the file system outlive the source.
struct SourceSurroundings {
  Transport& transport;
  const io::FileSystem& files;
  Environment environment;
  std::string region;
};

// It reads files, but sends nothing. INVALID_CONFIG: the source cannot work as it is configured.
Result<CredentialSource> make_credential_source(const CredentialSettings& settings, const SourceSurroundings& world);

}  // namespace castellan::stores
