// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/security_settings.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::config {
namespace {

// Below org.apache.kafka.common.security: what is done here as they do it.
constexpr std::pair<std::string_view, std::string_view> own_classes[] = {
    {"principal.builder.class", "authenticator.DefaultKafkaPrincipalBuilder"},
    {"ssl.engine.factory.class", "ssl.DefaultSslEngineFactory"},
    {"sasl.login.class", "authenticator.DefaultLogin"},
    {"sasl.login.class", "kerberos.KerberosLogin"},
    {"sasl.login.class", "oauthbearer.internals.OAuthBearerRefreshingLogin"},
    {"sasl.client.callback.handler.class", "authenticator.SaslClientCallbackHandler"},
    {"sasl.client.callback.handler.class", "kerberos.KerberosClientCallbackHandler"},
    {"sasl.client.callback.handler.class", "oauthbearer.internals.OAuthBearerSaslClientCallbackHandler"},
    {"sasl.login.callback.handler.class", "oauthbearer.OAuthBearerLoginCallbackHandler"},
    {"sasl.login.callback.handler.class", "oauthbearer.internals.unsecured.OAuthBearerUnsecuredLoginCallbackHandler"},
    {"sasl.server.callback.handler.class", "authenticator.SaslServerCallbackHandler"},
    {"sasl.server.callback.handler.class", "plain.internals.PlainServerCallbackHandler"},
    {"sasl.server.callback.handler.class", "oauthbearer.OAuthBearerValidatorCallbackHandler"},
    {"sasl.server.callback.handler.class",
     "oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.DefaultJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.ClientCredentialsJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.FileJwtRetriever"},
    {"sasl.oauthbearer.jwt.retriever.class", "oauthbearer.JwtBearerJwtRetriever"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.DefaultJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.BrokerJwtValidator"},
    {"sasl.oauthbearer.jwt.validator.class", "oauthbearer.ClientJwtValidator"},
};

bool is_foreign_class(const Key& key, std::string_view value) {
  if (value.empty()) return false;
  if (key.name == "security.providers") return true;
  if (key.name == "ssl.provider") return value != "SunJSSE";
  if (key.name.ends_with("manager.algorithm"))
    return !value.ends_with("X509") && !value.ends_with("PKIX") && value != "X.509";
  if (key.type != Type::CLASS) return false;
  return !words::skip(value, "org.apache.kafka.common.security.") ||
         !std::ranges::count(own_classes, std::pair(key.name, value));
}

// The key behind the prefixes of this listener and of any mechanism.
const Key* security_key(std::string_view name, const std::string& listener) {
  const bool prefixed = words::skip(name, "listener.name." + listener + '.');
  const Key* key = find_key(Scope::broker, name);
  if (!key && prefixed) key = find_key(Scope::broker, name.substr(name.find('.') + 1));
  if (!key) return nullptr;
  for (const char* start : {"ssl.", "sasl.", "principal.", "security.providers", "connections.max.reauth.ms"}) {
    if (key->name.starts_with(start)) return key;
  }
  return nullptr;
}

}  // namespace

Result<SecuritySettings> SecuritySettings::of(ConfigMap given, std::string_view listener) {
  SecuritySettings settings;
  settings.listener_ = words::lower_case(listener);
  for (auto& [name, text] : given) {
    text = std::string(trimmed(text, " \t\r\n"));
    const Key* key = security_key(name, settings.listener_);
    if (!key) continue;
    if (key->name == "ssl.client.auth") text = words::lower_case(text);
    if (const auto value = parse_value(*key, text); !value)
      return fail(ErrorCode::INVALID_CONFIG, "{}: {}", name, value.error().message);
    if (is_foreign_class(*key, text)) {
      return fail(
          ErrorCode::INVALID_CONFIG,
          "{}={}: a Java class cannot be run here. Remove the key; doc/operations/security.md says what is built in",
          name, text);
    }
  }
  settings.given_ = std::make_shared<ConfigMap>(std::move(given));
  return settings;
}

SecuritySettings SecuritySettings::of_mechanism(std::string_view mechanism) const {
  SecuritySettings settings = *this;
  settings.mechanism_ = words::lower_case(mechanism) + '.';
  return settings;
}

std::string SecuritySettings::prefixed(std::string_view key) const {
  return listener_.empty() ? std::string(key) : fmt::format("listener.name.{}.{}{}", listener_, mechanism_, key);
}

std::string SecuritySettings::spelling_of(std::string_view key) const {
  if (listener_.empty() || given_->contains(prefixed(key))) return prefixed(key);
  std::string name = fmt::format("listener.name.{}.{}", listener_, key);
  return given_->contains(name) ? name : std::string(key);
}

std::optional<std::string> SecuritySettings::text_or_null(AnyKey key) const {
  if (const auto found = given_->find(name_of(key)); found != given_->end()) return found->second;
  const char* default_text = keys_of(Scope::broker)[key.index()].default_text;
  return default_text ? std::optional<std::string>(default_text) : std::nullopt;
}

std::optional<std::string> SecuritySettings::client_property(std::string_view name) const {
  const auto found = given_->find(spelling_of(name));
  return found == given_->end() ? std::nullopt : std::optional(found->second);
}

std::string SecuritySettings::text(AnyKey key) const { return text_or_null(key).value_or(""); }

Value SecuritySettings::value(AnyKey key) const {
  const Key* known = security_key(key, listener_);
  CHECK(known, "no security setting {}", key);
  const auto given = text_or_null(key);
  return given ? parse_value(*known, *given).value() : Value();  // of() has tried it
}

int64_t SecuritySettings::integer(IntegerKey key) const {
  const Value found = value(key);
  return std::holds_alternative<int64_t>(found) ? std::get<int64_t>(found) : 0;
}

std::chrono::milliseconds SecuritySettings::milliseconds(IntegerKey key) const {
  return std::clamp<std::chrono::milliseconds>(std::chrono::milliseconds(integer(key)), {}, std::chrono::years(100));
}

double SecuritySettings::real(RealKey key) const { return std::get<double>(value(key)); }

bool SecuritySettings::boolean(BooleanKey key) const { return words::lower_case(text(key)) == "true"; }

std::unexpected<Error> SecuritySettings::refuse(AnyKey key, std::string_view why) const {
  return fail(ErrorCode::INVALID_CONFIG, "{}: {}", name_of(key), why);
}

bool names_a_store(std::string_view key) {
  return key.starts_with("ssl.keystore.") || key.starts_with("ssl.truststore.") || key == "ssl.key.password";
}

}  // namespace castellan::config
