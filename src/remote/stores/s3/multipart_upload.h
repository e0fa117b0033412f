// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A multipart upload. It is created in the store with its first part. It is aborted when its owner has dropped it and
// its last request has ended.

#pragma once

#include "remote/stores/s3/client.h"

namespace castellan::stores {

// `choose` runs once, on the transport's thread.
std::shared_ptr<io::ObjectUpload> make_multipart_upload(std::shared_ptr<S3Client> client, std::string key,
                                                        std::function<Checksum()> choose);

S3Request abort_request(const std::string& key, const std::string& id);

}  // namespace castellan::stores
