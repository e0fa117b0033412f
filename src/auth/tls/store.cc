// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include "auth/tls/store_formats.h"
#include "common/base/latin1.h"

namespace castellan::tls {
namespace {

template <class T>
auto parameters_of(const X509_ALGOR* algorithm, const ASN1_ITEM* item, void (*free)(T*)) {
  return owned(static_cast<T*>(ASN1_TYPE_unpack_sequence(item, algorithm->parameter)), free);
}

Result<Store> parse_by_content(std::string_view content, const Passwords& passwords) {
  if (content.starts_with("\xfe\xed\xfe\xed")) return parse_jks(content, passwords);
  if (content.starts_with("\xce\xce\xce\xce")) {
    return fail(ErrorCode::INVALID_CONFIG,
                "it is a JCEKS store. Convert it: keytool -importkeystore -deststoretype PKCS12");
  }
  if (content.contains("-----BEGIN ")) return parse_pem(content, passwords);
  if (content.starts_with('\x30')) return parse_pkcs12(content, passwords);
  return fail(ErrorCode::INVALID_CONFIG, "it is {}", content.empty() ? "empty" : "neither JKS nor PKCS12 nor PEM");
}

}  // namespace

Result<Store> parse_store(std::string_view content, const Passwords& passwords) {
  auto store = parse_by_content(content, passwords);
  for (const Decoding decoding : {Decoding::java, Decoding::undecoded}) {
    if (store) break;
    const auto decode = [decoding](const std::string& password) { return decoded_as(decoding, password); };
    const Passwords others{passwords.store.transform(decode), passwords.key.transform(decode)};
    if (others.store == passwords.store && others.key == passwords.key) continue;
    if (auto opened = parse_by_content(content, others)) store = std::move(opened);
  }
  ERR_clear_error();
  return store;
}

Result<Certificate> parse_certificate(std::string_view der) {
  if (Certificate certificate = from_der(der, d2i_X509, X509_free)) return certificate;
  return fail(ErrorCode::INVALID_CONFIG, "a certificate in it is damaged: {}", take_error());
}

Result<Key> parse_private_key(std::string_view der) {
  if (Key key = from_der(der, d2i_AutoPrivateKey, EVP_PKEY_free)) return key;
  return fail(ErrorCode::INVALID_CONFIG, "a private key in it is damaged: {}", take_error());
}

std::unexpected<Error> wrong_key_password() {
  return fail(ErrorCode::INVALID_CONFIG,
              "its private key cannot be decrypted: the key's password (ssl.key.password) is missing or wrong");
}

Result<Key> decrypt_private_key(const X509_SIG* encrypted, const std::string& password) {
  if (!encrypted) return fail(ErrorCode::INVALID_CONFIG, "a private key in it is damaged");
  const X509_ALGOR* algorithm = nullptr;
  X509_SIG_get0(encrypted, &algorithm, nullptr);
  TRY_VOID(prepare_decryption(algorithm));
  const auto plain =
      owned(PKCS8_decrypt(encrypted, password.data(), static_cast<int>(password.size())), PKCS8_PRIV_KEY_INFO_free);
  if (Key key = owned(plain ? EVP_PKCS82PKEY(plain.get()) : nullptr, EVP_PKEY_free)) return key;
  return wrong_key_password();
}

Result<void> check_iterations(const ASN1_INTEGER* count) {
  constexpr long max_iterations = 5'000'000;  // Java's limit
  const long iterations = ASN1_INTEGER_get(count);
  if (iterations >= 0 && iterations <= max_iterations) return {};
  return fail(ErrorCode::INVALID_CONFIG, "its password is hashed more than {} times", max_iterations);
}

Result<void> prepare_decryption(const X509_ALGOR* algorithm) {
  auto unknown =
      fail(ErrorCode::INVALID_CONFIG, "it is encrypted in a way that is not known. Write it again with AES and PBKDF2");
  const int scheme = OBJ_obj2nid(algorithm->algorithm);
  if (scheme == NID_pbes2) {
    const auto outer = parameters_of(algorithm, ASN1_ITEM_rptr(PBE2PARAM), PBE2PARAM_free);
    if (!outer || OBJ_obj2nid(outer->keyfunc->algorithm) != NID_id_pbkdf2) return unknown;
    const auto inner = parameters_of(outer->keyfunc, ASN1_ITEM_rptr(PBKDF2PARAM), PBKDF2PARAM_free);
    return inner ? check_iterations(inner->iter) : unknown;
  }
  const auto parameters = parameters_of(algorithm, ASN1_ITEM_rptr(PBEPARAM), PBEPARAM_free);
  if (!parameters) return unknown;
  if (scheme != NID_pbe_WithSHA1And3_Key_TripleDES_CBC) {
    static const OSSL_PROVIDER* const legacy = OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
    if (!legacy)
      return fail(ErrorCode::INVALID_CONFIG, "{} needs OpenSSL's legacy provider, which is not installed",
                  OBJ_nid2ln(scheme));
  }
  return check_iterations(parameters->iter);
}

}  // namespace castellan::tls
