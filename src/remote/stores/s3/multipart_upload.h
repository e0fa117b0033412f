// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A multipart upload. It is created in the store with its first part. It is aborted when its owner has dropped it and
// its last request has ended.

#pragma once

#include "remote/stores/s3/client.h"

namespace castellan::stores {

// Both run on the transport's thread.
struct ChecksumPolicy {
  std::function<Checksum()> choose;  // It runs once.
  std::function<void(const Refusal&)> on_crc32c_failure;
};

std::shared_ptr<io::ObjectUpload> make_multipart_upload(std::shared_ptr<S3Client> client, std::string key,
                                                        ChecksumPolicy policy);

S3Request abort_request(const std::string& key, const std::string& id);

}  // namespace castellan::stores
