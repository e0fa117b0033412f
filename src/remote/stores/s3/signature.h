// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// AWS Signature Version 4 for S3, and the checksums of a body. Pure.
//
// libcurl has a signer too. Version 7.88 fails on "?uploads", on unsorted queries and on "=" in a key.

#pragma once

#include "remote/stores/credentials/formats.h"
#include "remote/stores/http/transport.h"

namespace castellan::stores {

using Query = std::map<std::string, std::string>;

// The query in its canonical form, with the question mark. It is empty if there are no parameters.
std::string query_text(const Query& query);

// It signs all headers, and adds the host, the date, the token and the authorization. The URL must be canonical.
// A body with a checksum header is not hashed again: that header is signed, and SHA-256 is slow.
void sign(HttpRequest& request, const Credentials& credentials, std::string_view region, WallTime now);

enum class Checksum { md5, crc32c };

std::string checksum_header(Checksum kind);
std::string checksum_of(Checksum kind, BytesView body);

}  // namespace castellan::stores
