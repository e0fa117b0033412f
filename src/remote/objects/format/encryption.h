// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// AES-256-GCM for chunks and indexes, and RSA-OAEP for a segment's data key. Objects do not change, so any thread may
// use them.

#pragma once

#include <functional>
#include <memory>

#include "common/base/bytes.h"
#include "common/base/result.h"

struct evp_pkey_st;

namespace castellan::objects {

// If it is null, OpenSSL's generator is used.
using Random = std::function<void(std::span<uint8_t>)>;

struct DataKey {
  static constexpr size_t key_size = 32;
  static constexpr size_t overhead = 28;  // the IV before the cipher text, and the tag behind it

  Bytes key;
  Bytes aad;

  static DataKey generate(const Random& random);
  // It appends to `out`.
  void encrypt(BytesView clear, const Random& random, Bytes& out) const;
  // `out` has `overhead` bytes fewer than `sealed`. CORRUPT_MESSAGE if the tag is wrong.
  Result<void> decrypt(BytesView sealed, std::span<uint8_t> out) const;
};

class KeyPair {
 public:
  // Both are PEM. Errors are INVALID_CONFIG, and do not quote a key.
  static Result<KeyPair> parse(BytesView public_key, BytesView private_key);

  // Errors are KAFKA_STORAGE_ERROR, because a wrong key pair looks like damage.
  Result<Bytes> wrap(BytesView data_key) const;
  Result<Bytes> unwrap(BytesView wrapped) const;

 private:
  std::shared_ptr<evp_pkey_st> key_;
};

}  // namespace castellan::objects
