// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// PEM as it stands in files and in properties, where its lines have become one. OpenSSL's reader wants the lines.

#include <openssl/pem.h>

#include <algorithm>
#include <cctype>

#include "auth/tls/store_formats.h"
#include "common/base/base64.h"

namespace castellan::tls {
namespace {

Result<std::string> der_of(std::string_view body) {
  std::string digits(body);
  std::erase_if(digits, [](unsigned char c) { return std::isspace(c); });
  if (const auto der = decode_base64(digits)) return std::string(as_text(*der));
  return fail(ErrorCode::INVALID_CONFIG, "a PEM block in it is not base64");
}

Result<Key> pem_key(std::string_view label, std::string_view body, std::string password) {
  if (body.contains("Proc-Type:")) {  // encrypted in OpenSSL's old way
    const std::string block = fmt::format("-----BEGIN {0}-----{1}-----END {0}-----\n", label, body);
    const auto source = owned(BIO_new_mem_buf(block.data(), static_cast<int>(block.size())), BIO_vfree);
    if (Key key = owned(PEM_read_bio_PrivateKey(source.get(), nullptr, nullptr, password.data()), EVP_PKEY_free))
      return key;
    return wrong_key_password();
  }
  TRY(const auto der, der_of(body));
  if (!label.starts_with("ENCRYPTED")) return parse_private_key(der);
  return decrypt_private_key(from_der(der, d2i_X509_SIG, X509_SIG_free).get(), password);
}

}  // namespace

Result<Store> parse_pem(std::string_view content, const Passwords& passwords) {
  constexpr std::string_view begin = "-----BEGIN ", dashes = "-----";
  Store store;
  for (size_t at = content.find(begin); at != content.npos; at = content.find(begin)) {
    content.remove_prefix(at + begin.size());
    const std::string_view label = content.substr(0, content.find(dashes));
    const size_t start = label.size() + dashes.size(), end = content.find("-----END ", start);
    if (end == content.npos)
      return fail(ErrorCode::INVALID_CONFIG,
                  "a PEM block in it has no end; in properties each of its lines needs a backslash");
    const std::string_view body = content.substr(start, end - start);
    content.remove_prefix(end);
    if (label.ends_with("CERTIFICATE")) {
      TRY(const auto der, der_of(body));
      TRY(Certificate certificate, parse_certificate(der));
      const auto is_same = [&](const Certificate& one) { return X509_cmp(one.get(), certificate.get()) == 0; };
      if (std::ranges::none_of(store.trusted, is_same)) store.trusted.push_back(std::move(certificate));
    } else if (label.ends_with("PRIVATE KEY") && passwords.key) {
      // Blocks come twice when one text is given as both ssl.keystore.key and ssl.keystore.certificate.chain.
      TRY(Key key, pem_key(label, body, *passwords.key));
      if (store.keys.empty()) store.keys.push_back({.key = std::move(key)});
      else if (EVP_PKEY_eq(store.keys.front().key.get(), key.get()) != 1)
        return fail(ErrorCode::INVALID_CONFIG, "it has more than one private key");
    }
  }
  if (store.keys.empty() || store.trusted.empty()) return store;
  KeyEntry& entry = store.keys.front();
  entry.chain = store.trusted;
  const auto own = std::ranges::find_if(
      entry.chain, [&](const Certificate& one) { return X509_check_private_key(one.get(), entry.key.get()) == 1; });
  if (own == entry.chain.end())
    return fail(ErrorCode::INVALID_CONFIG, "its private key belongs to none of its certificates");
  std::rotate(entry.chain.begin(), own, own + 1);
  return store;
}

}  // namespace castellan::tls
