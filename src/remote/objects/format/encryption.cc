// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/format/encryption.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>

#include "common/base/check.h"

namespace castellan::objects {
namespace {

constexpr size_t iv_size = 12;
constexpr int tag_size = 16;
constexpr size_t aad_size = 32;
// OAEP with SHA3-512 takes 130 bytes of the modulus, and the data key takes 32.
constexpr int least_rsa_bits = 1296;

using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

void fill_randomly(std::span<uint8_t> bytes, const Random& random) {
  if (random) return random(bytes);
  CHECK(RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1, "OpenSSL has no random numbers");
}

// Only the tag remains to be handled.
CipherContext run_gcm(const DataKey& key, const uint8_t* iv, bool encrypts, BytesView in, uint8_t* out) {
  CHECK(key.key.size() == DataKey::key_size);
  CipherContext context(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int size = 0;
  const auto update = [&](uint8_t* to, BytesView from) {
    return from.empty() || EVP_CipherUpdate(context.get(), to, &size, from.data(), static_cast<int>(from.size())) == 1;
  };
  const bool has_run =
      context && EVP_CipherInit_ex(context.get(), EVP_aes_256_gcm(), nullptr, key.key.data(), iv, encrypts) == 1 &&
      update(nullptr, key.aad) && update(out, in);
  CHECK(has_run, "OpenSSL cannot run AES-256-GCM");
  return context;
}

bool finish_gcm(const CipherContext& context) {
  uint8_t nothing = 0;
  int size = 0;
  return EVP_CipherFinal_ex(context.get(), &nothing, &size) == 1;
}

std::shared_ptr<EVP_PKEY> read_pem(BytesView text, decltype(&PEM_read_bio_PUBKEY) read) {
  if (text.empty()) return nullptr;
  const std::unique_ptr<BIO, decltype(&BIO_free)> source(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())),
                                                         BIO_free);
  // Without this callback OpenSSL asks the terminal for a password.
  const auto no_password = [](char*, int, int, void*) { return -1; };
  std::shared_ptr<EVP_PKEY> key(read(source.get(), nullptr, no_password, nullptr), EVP_PKEY_free);
  ERR_clear_error();
  return key && EVP_PKEY_is_a(key.get(), "RSA") ? key : nullptr;
}

std::optional<Bytes> run_oaep(EVP_PKEY* key, bool encrypts, BytesView in) {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> owner(EVP_PKEY_CTX_new(key, nullptr),
                                                                          EVP_PKEY_CTX_free);
  EVP_PKEY_CTX* context = owner.get();
  Bytes out(EVP_PKEY_get_size(key));
  size_t size = out.size();
  const bool has_run =
      context != nullptr && (encrypts ? EVP_PKEY_encrypt_init : EVP_PKEY_decrypt_init)(context) > 0 &&
      EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_OAEP_PADDING) > 0 &&
      EVP_PKEY_CTX_set_rsa_oaep_md(context, EVP_sha3_512()) > 0 &&
      EVP_PKEY_CTX_set_rsa_mgf1_md(context, EVP_sha3_512()) > 0 &&
      (encrypts ? EVP_PKEY_encrypt : EVP_PKEY_decrypt)(context, out.data(), &size, in.data(), in.size()) > 0;
  ERR_clear_error();
  if (!has_run) return std::nullopt;
  out.resize(size);
  return out;
}

}  // namespace

DataKey DataKey::generate(const Random& random) {
  DataKey made{.key = Bytes(key_size), .aad = Bytes(aad_size)};
  fill_randomly(made.key, random);
  fill_randomly(made.aad, random);
  return made;
}

void DataKey::encrypt(BytesView clear, const Random& random, Bytes& out) const {
  out.resize(out.size() + clear.size() + overhead);
  const std::span<uint8_t> sealed = std::span(out).last(clear.size() + overhead);
  fill_randomly(sealed.first(iv_size), random);
  const CipherContext context = run_gcm(*this, sealed.data(), true, clear, sealed.data() + iv_size);
  const bool has_tag = finish_gcm(context) && EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_GET_TAG, tag_size,
                                                                  sealed.last(tag_size).data()) == 1;
  CHECK(has_tag, "OpenSSL cannot finish AES-256-GCM");
}

Result<void> DataKey::decrypt(BytesView sealed, std::span<uint8_t> out) const {
  CHECK(sealed.size() == out.size() + overhead);
  const CipherContext context = run_gcm(*this, sealed.data(), false, sealed.subspan(iv_size, out.size()), out.data());
  Bytes tag = to_bytes(sealed.last(tag_size));
  if (EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_GCM_SET_TAG, tag_size, tag.data()) == 1 && finish_gcm(context))
    return {};
  ERR_clear_error();
  return fail(ErrorCode::CORRUPT_MESSAGE, "the AES-GCM tag is wrong");
}

Result<KeyPair> KeyPair::parse(BytesView public_key, BytesView private_key) {
  const auto public_half = read_pem(public_key, PEM_read_bio_PUBKEY);
  if (!public_half) return fail(ErrorCode::INVALID_CONFIG, "the public key file has no RSA public key in PEM format");
  KeyPair pair;
  pair.key_ = read_pem(private_key, PEM_read_bio_PrivateKey);
  if (!pair.key_)
    return fail(ErrorCode::INVALID_CONFIG, "the private key file has no unencrypted RSA private key in PEM format");
  // Segments that are written with such a pair could never be read.
  if (EVP_PKEY_eq(public_half.get(), pair.key_.get()) != 1)
    return fail(ErrorCode::INVALID_CONFIG, "the public key does not belong to the private key");
  if (const int bits = EVP_PKEY_get_bits(pair.key_.get()); bits < least_rsa_bits)
    return fail(ErrorCode::INVALID_CONFIG, "the key has only {} bits; use one with 2048 or more", bits);
  return pair;
}

Result<Bytes> KeyPair::wrap(BytesView data_key) const {
  auto wrapped = run_oaep(key_.get(), true, data_key);
  if (!wrapped) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "OpenSSL cannot encrypt with RSA-OAEP and SHA3-512");
  return std::move(*wrapped);
}

Result<Bytes> KeyPair::unwrap(BytesView wrapped) const {
  auto data_key = run_oaep(key_.get(), false, wrapped);
  if (!data_key || data_key->size() != DataKey::key_size)
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, "the private key does not decrypt the data key");
  return std::move(*data_key);
}

}  // namespace castellan::objects
