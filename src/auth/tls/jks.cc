// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Java's own keystore. All numbers are big-endian.
//
//   file         FEEDFEED, version (1 or 2), count, entries, SHA-1(password, "Mighty Aphrodite", all before it)
//   entry        1, alias, time, protected key, count, certificates   or   2, alias, time, certificate
//   certificate  its type (since version 2), DER

#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include "auth/tls/store_formats.h"
#include "common/base/bytes.h"

namespace castellan::tls {
namespace {

constexpr size_t jks_digest_bytes = SHA_DIGEST_LENGTH;

std::string sha1(std::string_view text) {
  std::string digest(jks_digest_bytes, '\0');
  SHA1(as_bytes(text).data(), text.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

// As Java has a password in memory.
std::string utf16(const std::string& password) {
  int size = 0;
  unsigned char* wide = OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  std::string text = wide ? std::string(reinterpret_cast<char*>(wide), size - 2) : "";
  OPENSSL_free(wide);
  return text;
}

// Salt, the key masked by a chain of digests, and a digest of the key.
Result<Key> unprotect(std::string_view der, const std::string& password) {
  const auto info = from_der(der, d2i_X509_SIG, X509_SIG_free);
  const ASN1_OCTET_STRING* octets = nullptr;
  if (info) X509_SIG_get0(info.get(), nullptr, &octets);
  const std::string_view data = octets ? bytes_of(octets) : "";
  if (data.size() <= 2 * jks_digest_bytes) return fail(ErrorCode::INVALID_CONFIG, "a private key in it is damaged");
  const std::string secret = utf16(password);
  std::string mask(data.substr(0, jks_digest_bytes));
  std::string key(data.substr(jks_digest_bytes, data.size() - 2 * jks_digest_bytes));
  for (size_t at = 0; at < key.size(); ++at) {
    if (at % jks_digest_bytes == 0) mask = sha1(mask.insert(0, secret));
    key[at] = static_cast<char>(key[at] ^ mask[at % jks_digest_bytes]);
  }
  if (!data.ends_with(sha1(secret + key))) return wrong_key_password();
  return parse_private_key(key);
}

struct JksReader {
  std::string_view rest;
  uint32_t version = 0;

  Result<std::string_view> take(size_t bytes) {
    if (bytes > rest.size()) return fail(ErrorCode::INVALID_CONFIG, "it is a JKS store that is cut short or damaged");
    return std::exchange(rest, rest.substr(bytes)).substr(0, bytes);
  }
  template <class Number>
  Result<Number> number() {
    TRY(const auto bytes, take(sizeof(Number)));
    return load_big_endian<Number>(as_bytes(bytes).data());
  }
  template <class Length>
  Result<std::string_view> counted() {
    TRY(const auto length, number<Length>());
    return take(length);
  }
  Result<Certificate> certificate() {
    if (version == 2) TRY_VOID(counted<uint16_t>());
    TRY(const auto der, counted<uint32_t>());
    return parse_certificate(der);
  }
};

Result<void> read_jks_entry(JksReader& reader, const Passwords& passwords, Store& store) {
  constexpr uint32_t private_key = 1, trusted_certificate = 2;
  TRY(const auto tag, reader.number<uint32_t>());
  TRY_VOID(reader.counted<uint16_t>());
  TRY_VOID(reader.number<uint64_t>());
  if (tag == trusted_certificate) {
    TRY(store.trusted.emplace_back(), reader.certificate());
    return {};
  }
  if (tag != private_key)
    return fail(ErrorCode::INVALID_CONFIG, "it is a JKS store with an entry of the unknown kind {}", tag);
  TRY(const auto protected_key, reader.counted<uint32_t>());
  TRY(const auto length, reader.number<uint32_t>());
  KeyEntry entry;
  while (entry.chain.size() < length) {
    TRY(entry.chain.emplace_back(), reader.certificate());
  }
  if (entry.chain.empty()) return {};
  store.trusted.push_back(entry.chain.front());
  if (!passwords.key) return {};
  TRY(entry.key, unprotect(protected_key, *passwords.key));
  store.keys.push_back(std::move(entry));
  return {};
}

}  // namespace

Result<Store> parse_jks(std::string_view content, const Passwords& passwords) {
  JksReader reader{content.substr(4)};
  TRY(reader.version, reader.number<uint32_t>());
  if (reader.version != 1 && reader.version != 2)
    return fail(ErrorCode::INVALID_CONFIG, "it is a JKS store of the unknown version {}", reader.version);
  TRY(const auto count, reader.number<uint32_t>());
  // Once without the keys: a wrong password of the store would else be blamed on them.
  JksReader again = reader;
  Store store;
  for (uint32_t i = 0; i < count; ++i) TRY_VOID(read_jks_entry(reader, {}, store));
  const std::string body(content.substr(0, content.size() - reader.rest.size()));
  TRY(const auto digest, reader.take(jks_digest_bytes));
  if (passwords.store && digest != sha1(utf16(*passwords.store) + "Mighty Aphrodite" + body)) {
    return fail(ErrorCode::INVALID_CONFIG, "the store's password is wrong, or the store was tampered with");
  }
  if (!passwords.key) return store;
  store = {};
  for (uint32_t i = 0; i < count; ++i) TRY_VOID(read_jks_entry(again, passwords, store));
  return store;
}

}  // namespace castellan::tls
