// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/sasl/mechanism.h"

#include <openssl/rand.h>

#include "auth/sasl/kerberos_config.h"
#include "auth/sasl/kerberos_names.h"
#include "common/base/check.h"

namespace castellan::sasl {
namespace {

std::optional<security::ScramMechanism> scram_named(std::string_view name) {
  if (name == "SCRAM-SHA-256") return security::ScramMechanism::SCRAM_SHA_256;
  if (name == "SCRAM-SHA-512") return security::ScramMechanism::SCRAM_SHA_512;
  return std::nullopt;
}

Result<Setup> setup_of(const std::string& name, const config::SecuritySettings& settings, const io::Clock& clock) {
  if (!scram_named(name) && name != "PLAIN" && name != "OAUTHBEARER" && name != "GSSAPI") {
    return fail(
        ErrorCode::INVALID_CONFIG,
        "the SASL mechanism {} is not known. There are PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and GSSAPI",
        name);
  }
  Setup setup{settings.of_mechanism(name), {}, clock};
  TRY(setup.module, login_module(setup.settings, name));
  if (setup.module.name.empty() && (name == "GSSAPI" || name == "OAUTHBEARER")) {
    return fail(ErrorCode::INVALID_CONFIG,
                "the JAAS configuration has no login module for {}. Add one, or name another mechanism: GSSAPI is the "
                "default of each setting that names one",
                name);
  }
  return setup;
}

}  // namespace

Result<Acceptor> acceptor_of(const std::string& mechanism, const config::SecuritySettings& settings, const Users& users,
                             const io::Clock& clock) {
  TRY(const auto setup, setup_of(mechanism, settings, clock));
  if (const auto scram = scram_named(mechanism)) return scram_acceptor(*scram, users);
  if (mechanism == "PLAIN") return plain_acceptor(setup.module);
  return mechanism == "GSSAPI" ? kerberos_acceptor(setup) : oauth_acceptor(setup);
}

Result<Initiator> initiator_of(const std::string& mechanism, const config::SecuritySettings& settings,
                               const io::Clock& clock) {
  TRY(const auto setup, setup_of(mechanism, settings, clock));
  if (const auto scram = scram_named(mechanism))
    return with_each_decoding(setup.module, [&](const LoginModule& module) { return scram_initiator(*scram, module); });
  if (mechanism == "PLAIN") return with_each_decoding(setup.module, plain_initiator);
  return mechanism == "GSSAPI" ? kerberos_initiator(setup) : oauth_initiator(setup);
}

std::optional<std::string> own_user_name(const std::string& mechanism, const config::SecuritySettings& settings) {
  const auto of_mechanism = settings.of_mechanism(mechanism);
  const auto module = login_module(of_mechanism, mechanism);
  if (!module || module->is_set("tokenauth")) return std::nullopt;
  std::string name = module->option(mechanism == "OAUTHBEARER" ? "unsecuredLoginStringClaim_sub" : "username");
  if (mechanism == "GSSAPI") {
    const std::string realm = default_kerberos_realm(), principal = module->option("principal");
    const auto names = KerberosNames::parse(of_mechanism.list("sasl.kerberos.principal.to.local.rules"), realm);
    name = names ? names->user_of(principal.contains('@') ? principal : principal + '@' + realm).value_or("") : "";
  }
  return name.empty() ? std::nullopt : std::optional(name);
}

bool same_secret(std::string_view one, std::string_view other) {
  // Digests, so that the lengths say nothing either.
  const auto digest = [](std::string_view text) {
    return security::scram_hash(security::ScramMechanism::SCRAM_SHA_256, as_bytes(text));
  };
  const Bytes first = digest(one), second = digest(other);
  return CRYPTO_memcmp(first.data(), second.data(), first.size()) == 0;
}

std::string random_text(size_t length) {
  Bytes bytes(length);
  CHECK(RAND_bytes(bytes.data(), static_cast<int>(length)) == 1);
  std::string text;
  for (const uint8_t byte : bytes) text += "abcdefghijklmnopqrstuvwxyz234567"[byte % 32];
  return text;
}

}  // namespace castellan::sasl
