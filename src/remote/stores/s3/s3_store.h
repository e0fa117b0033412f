// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A bucket of Amazon S3, or of a server with its interface, as an io::ObjectStore.
//
// Each upload has a checksum. Some stores ignore CRC-32C, and MD5 is much slower. The first write therefore starts a
// probe with a wrong CRC, and MD5 is used unless the store has rejected that probe for its checksum.

#pragma once

#include "remote/stores/s3/settings.h"

namespace castellan::stores {

// The probe's key is `key_prefix` + "castellan/checksum-probe". `source` uses `transport`.
std::unique_ptr<io::ObjectStore> make_s3_store(std::unique_ptr<Transport> transport, S3Settings settings,
                                               CredentialSource source, const std::string& key_prefix, uint64_t seed);

}  // namespace castellan::stores
