// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/tls/context.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstdlib>

#include "auth/java_compat/system_properties.h"
#include "common/base/words.h"
#include "system/io/posix/small_file.h"

namespace castellan::tls {
namespace {

using config::SecuritySettings;

Result<Store> read_store(std::string_view key, const std::string& path, const Passwords& passwords) {
  const auto content = io::read_small_file(path);
  if (!content) return fail(ErrorCode::INVALID_CONFIG, "{}: {}", key, content.error().message);
  auto store = parse_store(*content, passwords);
  if (!store) return fail(ErrorCode::INVALID_CONFIG, "{}={}: {}", key, path, store.error().message);
  return store;
}

// The one that stands in the properties or in a file; none when neither is named.
Result<std::optional<Store>> store_of(const SecuritySettings& settings, config::TextKey location,
                                      config::TextKey inline_key, const std::string& inline_text,
                                      const Passwords& passwords) {
  const std::string path = settings.text(location);
  if (inline_text.empty()) {
    if (path.empty()) return std::nullopt;
    return read_store(settings.name_of(location), path, passwords);
  }
  if (!path.empty())
    return settings.refuse(location,
                           fmt::format("{} is set as well. Remove one of them", settings.name_of(inline_key)));
  auto store = parse_store(inline_text, passwords);
  if (!store) return settings.refuse(inline_key, store.error().message);
  return store;
}

Result<std::vector<KeyEntry>> keys_of(const SecuritySettings& settings, Use use) {
  const auto password = settings.text_or_null("ssl.keystore.password");
  const std::string pem = settings.text("ssl.keystore.key") + settings.text("ssl.keystore.certificate.chain");
  TRY(auto store, store_of(settings, "ssl.keystore.location", "ssl.keystore.key", pem,
                           {password, settings.text_or_null("ssl.key.password").value_or(password.value_or(""))}));
  auto keys = store ? std::move(store->keys) : std::vector<KeyEntry>();
  const auto key = pem.empty() ? config::TextKey("ssl.keystore.location") : config::TextKey("ssl.keystore.key");
  if (!keys.empty() && keys.front().chain.empty()) return settings.refuse(key, "the key has no certificate beside it");
  if (!keys.empty() || !use.accepts) return keys;
  return settings.refuse(key, store ? "the store has no private key with its certificate; is it the truststore?"
                                    : "it is not set, and a listener with TLS needs a key");
}

Result<std::vector<Certificate>> trusted_of(const SecuritySettings& settings) {
  constexpr config::TextKey pem = "ssl.truststore.certificates";
  constexpr std::string_view property = "javax.net.ssl.trustStore";
  TRY(auto store, store_of(settings, "ssl.truststore.location", pem, settings.text(pem),
                           {settings.text_or_null("ssl.truststore.password")}));
  if (const auto path = java_compat::system_property(property); !store && path) {
    TRY(store, read_store(property, *path, {java_compat::system_property("javax.net.ssl.trustStorePassword")}));
  }
  if (!store) return {};
  if (store->trusted.empty())
    return settings.refuse(settings.text(pem).empty() ? config::TextKey("ssl.truststore.location") : pem,
                           "the store has no certificate");
  return std::move(store->trusted);
}

// The library may have been built for another distribution than the one that it runs on.
void trust_this_machine(SSL_CTX* native) {
  SSL_CTX_set_default_verify_paths(native);
  if (std::getenv(X509_get_default_cert_file_env()) || !io::file_stamp(X509_get_default_cert_file()).empty()) return;
  for (const char* bundle : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                             "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem"}) {
    if (SSL_CTX_load_verify_file(native, bundle) == 1) break;
  }
}

Result<void> set_versions_and_suites(SSL_CTX* native, const SecuritySettings& settings) {
  const auto versions = settings.list("ssl.enabled.protocols");
  bool twelve = versions.empty() || std::ranges::count(versions, "TLSv1.2");
  bool thirteen =
      versions.empty() ? settings.text("ssl.protocol") != "TLSv1.2" : std::ranges::contains(versions, "TLSv1.3");
  if (!twelve && !thirteen)
    return settings.refuse("ssl.enabled.protocols",
                           "it has neither TLSv1.2 nor TLSv1.3, and older ones are not spoken");
  std::string of_twelve, of_thirteen;
  for (const std::string& suite : settings.list("ssl.cipher.suites")) {
    if (suite.ends_with("_SCSV")) continue;
    // Those with 3DES and RC4 stand in many an old list, and are switched off in Java too.
    if (suite.contains("3DES") || suite.contains("RC4") || suite.starts_with("TLS_ECDH_")) continue;
    const std::string name = OPENSSL_cipher_name(suite.c_str());
    if (name == "(NONE)")
      return settings.refuse("ssl.cipher.suites",
                             fmt::format("{} is not known. Names are spelled like TLS_AES_128_GCM_SHA256", suite));
    (suite.contains("_WITH_") ? of_twelve : of_thirteen) += name + ':';
  }
  if (settings.text("ssl.cipher.suites").empty()) {
    of_twelve = "ECDHE+AESGCM:ECDHE+CHACHA20:DHE+AESGCM:DHE+CHACHA20:ECDHE+AES:";
    of_thirteen = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256:";
  }
  twelve = twelve && !of_twelve.empty() && SSL_CTX_set_cipher_list(native, (of_twelve + "!aNULL:!eNULL").c_str()) == 1;
  thirteen = thirteen && !of_thirteen.empty() &&
             SSL_CTX_set_ciphersuites(native, of_thirteen.substr(0, of_thirteen.size() - 1).c_str()) == 1;
  if (!twelve && !thirteen)
    return settings.refuse("ssl.cipher.suites", "none of them can be used with ssl.enabled.protocols");
  SSL_CTX_set_min_proto_version(native, twelve ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(native, thirteen ? TLS1_3_VERSION : TLS1_2_VERSION);
  return {};
}

auto issuers_of(const KeyEntry& entry) {
  auto issuers = owned(sk_X509_new_null(), +[](STACK_OF(X509) * all) { sk_X509_free(all); });
  for (size_t i = 1; i < entry.chain.size(); ++i) sk_X509_push(issuers.get(), entry.chain[i].get());
  return issuers;
}

bool is_asked_for(const KeyEntry& entry, SSL* ssl) {
  if (SSL_is_server(ssl)) {
    const char* host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    return host && X509_check_host(entry.chain.front().get(), host, 0, 0, nullptr) == 1;
  }
  const auto* names = SSL_get0_peer_CA_list(ssl);
  for (int i = 0; i < sk_X509_NAME_num(names); ++i) {
    for (const Certificate& one : entry.chain) {
      if (X509_NAME_cmp(X509_get_issuer_name(one.get()), sk_X509_NAME_value(names, i)) == 0) return true;
    }
  }
  return sk_X509_NAME_num(names) <= 0;
}

// A server with several keys offers those of the host that the client names, and OpenSSL picks one whose algorithm the
// client can use. A client shows one of an authority which the server names, or none: with ssl.client.auth=requested
// it is then anonymous, and not refused.
int choose_key(SSL* ssl, void* context) {
  const auto& keys = static_cast<const Context*>(context)->keys;
  const bool server = SSL_is_server(ssl);
  if (server && keys.size() == 1) return 1;
  std::vector<const KeyEntry*> chosen;
  for (const KeyEntry& entry : keys) {
    if (is_asked_for(entry, ssl)) chosen.push_back(&entry);
  }
  const auto has_other_purpose = [server](const KeyEntry* entry) {
    const int purpose = server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT;
    return X509_check_purpose(entry->chain.front().get(), purpose, 0) != 1;
  };
  if (!std::ranges::all_of(chosen, has_other_purpose)) std::erase_if(chosen, has_other_purpose);
  if (!server && chosen.size() > 1) chosen.resize(1);  // its principal must not depend on the server's preferences
  if (!chosen.empty() || !server) SSL_certs_clear(ssl);
  // Backwards: of two keys of one algorithm the first stays.
  return std::all_of(chosen.rbegin(), chosen.rend(), [ssl](const KeyEntry* entry) {
    return SSL_use_cert_and_key(ssl, entry->chain.front().get(), entry->key.get(), issuers_of(*entry).get(), 1) == 1;
  });
}

Result<void> make_native(Context& context, const SecuritySettings& settings, Use use) {
  context.native = owned(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* native = context.native.get();
  if (!native) return fail(ErrorCode::INVALID_CONFIG, "OpenSSL does not start: {}", take_error());
  SSL_CTX_set_security_level(native, 1);  // keys of 1024 bits, as Java takes them
  SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                  SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_read_ahead(native, 1);
  SSL_CTX_set_dh_auto(native, 1);
  SSL_CTX_set_cert_cb(native, choose_key, &context);
  TRY_VOID(set_versions_and_suites(native, settings));
  // Backwards: of two keys of one algorithm the first stays.
  for (auto entry = context.keys.rbegin(); entry != context.keys.rend(); ++entry) {
    if (SSL_CTX_use_cert_and_key(native, entry->chain.front().get(), entry->key.get(), issuers_of(*entry).get(), 1) ==
        1)
      continue;
    return settings.refuse("ssl.keystore.location", fmt::format("the certificate of {} cannot be used: {}",
                                                                subject_of(entry->chain.front().get()), take_error()));
  }
  // Whatever is in a truststore is an anchor, as in Java: an intermediate authority too, or one peer's certificate.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(native), X509_V_FLAG_PARTIAL_CHAIN);
  constexpr size_t max_named_authorities = 150;  // Java takes no handshake message above 32 KiB
  for (const Certificate& one : context.trusted) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(native), one.get());
    if (context.trusted.size() <= max_named_authorities) SSL_CTX_add_client_CA(native, one.get());
  }
  if (context.trusted.empty() && use.connects) trust_this_machine(native);
  ERR_clear_error();
  return {};
}

}  // namespace

bool Context::configure_client(SSL_CTX* other) const {
  SSL_CTX_set_security_level(other, SSL_CTX_get_security_level(native.get()));
  SSL_CTX_set1_cert_store(other, SSL_CTX_get_cert_store(native.get()));
  SSL_CTX_set_cert_cb(other, choose_key, const_cast<Context*>(this));
  std::string of_twelve, of_thirteen;
  const auto* suites = SSL_CTX_get_ciphers(native.get());
  for (int i = 0; i < sk_SSL_CIPHER_num(suites); ++i) {
    const std::string_view name = SSL_CIPHER_get_name(sk_SSL_CIPHER_value(suites, i));
    std::string& list = name.starts_with("TLS_") ? of_thirteen : of_twelve;
    list += fmt::format("{}{}", list.empty() ? "" : ":", name);
  }
  return SSL_CTX_set1_param(other, SSL_CTX_get0_param(native.get())) == 1 &&
         SSL_CTX_set_min_proto_version(other, SSL_CTX_get_min_proto_version(native.get())) == 1 &&
         SSL_CTX_set_max_proto_version(other, SSL_CTX_get_max_proto_version(native.get())) == 1 &&
         SSL_CTX_set_ciphersuites(other, of_thirteen.c_str()) == 1 &&
         (of_twelve.empty() || SSL_CTX_set_cipher_list(other, of_twelve.c_str()) == 1);
}

Result<ContextPtr> Context::load(const SecuritySettings& settings, Use use) {
  if (words::lower_case(java_compat::system_property("com.sun.net.ssl.checkRevocation").value_or("")) == "true") {
    return fail(ErrorCode::INVALID_CONFIG,
                "-Dcom.sun.net.ssl.checkRevocation=true: revoked certificates would be let in here. Remove it, and "
                "deny their principals by ACLs");
  }
  auto context = std::make_shared<Context>();
  TRY(context->keys, keys_of(settings, use));
  TRY(context->trusted, trusted_of(settings));
  constexpr config::TextKey identification = "ssl.endpoint.identification.algorithm";
  const std::string algorithm = words::lower_case(settings.text(identification));
  context->checks_host = !algorithm.empty();
  if (use.connects && context->checks_host && algorithm != "https" && algorithm != "ldap" && algorithm != "ldaps") {
    return settings.refuse(identification,
                           fmt::format("{} is not known. It is https, or nothing at all, without quotes", algorithm));
  }
  if (use.accepts && (!use.under_sasl || settings.has_own("ssl.client.auth"))) {
    const std::string wish = settings.text("ssl.client.auth");
    context->client_auth = wish == "required"    ? ClientAuth::required
                           : wish == "requested" ? ClientAuth::requested
                                                 : ClientAuth::none;
    if (context->client_auth != ClientAuth::none && context->trusted.empty()) {
      return settings.refuse("ssl.truststore.location",
                             fmt::format("it is not set, so ssl.client.auth={} would admit the certificates of every "
                                         "public authority. Set it to a store with the clients' CA",
                                         wish));
    }
  }
  if (use.accepts && !use.under_sasl) {
    auto rules = PrincipalRules::parse(settings.text("ssl.principal.mapping.rules"));
    if (!rules) return settings.refuse("ssl.principal.mapping.rules", rules.error().message);
    context->rules = std::move(*rules);
  }
  TRY_VOID(make_native(*context, settings, use));
  return context;
}

}  // namespace castellan::tls
