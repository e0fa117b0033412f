// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <openssl/hmac.h>

#include "auth/java_compat/testing.h"
#include "auth/sasl/mechanism.h"
#include "auth/sasl/oauth/jwt.h"
#include "common/base/base64.h"

namespace castellan::sasl {
namespace acceptor_test {

constexpr auto refused = ErrorCode::SASL_AUTHENTICATION_FAILED;
const std::string secret(32, 's');

class FixedClock final : public io::Clock {
 public:
  MonotonicTime monotonic() const override { return {}; }
  WallTime wall() const override { return {1'000'000}; }  // second 1000
};

// A valid token but for `changes`, in which null removes a claim.
std::string token(const std::string& changes = "{}", const std::string& algorithm = "HS256") {
  Json claims = Json::parse(R"({"sub":"ann","iss":"us","aud":["kafka"],"iat":900,"exp":2000})");
  claims.merge_patch(Json::parse(changes));
  const std::string text = fmt::format("{}.{}", to_base64url(as_bytes(fmt::format(R"({{"alg":"{}"}})", algorithm))),
                                       to_base64url(as_bytes(claims.dump())));
  if (algorithm == "none") return text + '.';
  Bytes signature(EVP_MAX_MD_SIZE);
  unsigned size = 0;
  HMAC(algorithm == "HS256" ? EVP_sha256() : EVP_sha512(), secret.data(), static_cast<int>(secret.size()),
       as_bytes(text).data(), text.size(), signature.data(), &size);
  signature.resize(size);
  return text + '.' + to_base64url(signature);
}

class OAuthAcceptor : public testing::Test {
 protected:
  OAuthAcceptor() { publish(secret); }

  void publish(const std::string& key) const {
    directory.write("keys", fmt::format(R"({{"keys":[{{"kty":"oct","k":"{}"}}]}})", to_base64url(as_bytes(key))));
  }
  Result<Acceptor> open(const config::ConfigMap& jaas_options = {}) const {
    return oauth_acceptor({config::SecuritySettings::of(settings, "A").value(), {.options = jaas_options}, clock});
  }
  // The principal. A refused token gets the error response of RFC 7628, and the client's next message ends the login.
  Result<std::string> log_in(const Acceptor& acceptor, const std::string& bearer,
                             std::string_view error_response = R"({"status":"invalid_token"})") const {
    const auto exchange = acceptor.begin();
    const std::string response =
        java_compat::outcome(exchange->step("n,,\1auth=Bearer " + bearer + "\1\1", clock.wall()));
    EXPECT_EQ(response, exchange->identity ? "" : error_response);
    if (exchange->identity) return exchange->identity->principal;
    return exchange->step("\1", clock.wall());
  }

  FixedClock clock;
  java_compat::TemporaryDirectory directory;
  std::string url = "file:" + directory.path() + "/keys";
  java_compat::ScopedVariable options{"KAFKA_OPTS", "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + url};
  config::ConfigMap settings{{"sasl.server.callback.handler.class",
                              "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"},
                             {"sasl.oauthbearer.jwks.endpoint.url", url},
                             {"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", "0"},
                             {"sasl.oauthbearer.expected.audience", "other,kafka"},
                             {"sasl.oauthbearer.expected.issuer", "us"}};
};

TEST_F(OAuthAcceptor, the_claims_of_a_signed_token_are_validated_with_30_seconds_of_skew) {
  const auto acceptor = open().value();
  EXPECT_FALSE(acceptor.is_unsecured);
  for (const char* changes : {"{}", R"({"aud":"other"})", R"({"aud":["x","kafka"]})", R"({"exp":971})",
                              R"({"exp":1e300})", R"({"nbf":1030})", R"({"scope":["a","b"]})", R"({"sub":" ann "})"})
    EXPECT_EQ(java_compat::outcome(log_in(acceptor, token(changes))), "User:ann") << changes;
  for (const auto& [changes, message] : java_compat::Rows2{
           {R"({"exp":970})", "expired"},
           {R"({"exp":null})", "no claim exp"},
           {R"({"exp":"2000"})", "exp is no number"},
           {R"({"iat":null})", "no claim iat"},
           {R"({"nbf":1031})", "not valid yet"},
           {R"({"nbf":1020,"exp":1010})", "expires before"},
           {R"({"iss":"them"})", "expected.issuer"},
           {R"({"iss":null})", "expected.issuer"},
           {R"({"aud":"kafka2"})", "expected.audience"},
           {R"({"aud":[]})", "expected.audience"},
           {R"({"aud":null})", "expected.audience"},
           {R"({"sub":" "})", "claim sub"},
           {R"({"sub":5})", "claim sub"},
           {R"({"scope":""})", "empty scope"},
           {R"({"scope":["a"," a"]})", "scope twice"},
       }) {
    EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token(changes)), refused, message)) << changes;
  }
  // The key is too short for HS512 (RFC 7518, section 3.2).
  for (const char* algorithm : {"none", "HS512"})
    EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token("{}", algorithm)), refused, "no key of the issuer"));
}

TEST_F(OAuthAcceptor, claim_names_and_skew_are_settings) {
  settings.insert({{"sasl.oauthbearer.sub.claim.name", "login"},
                   {"sasl.oauthbearer.scope.claim.name", "scp"},
                   {"sasl.oauthbearer.clock.skew.seconds", "500"}});
  const auto acceptor = open().value();
  EXPECT_EQ(java_compat::outcome(log_in(acceptor, token(R"({"login":"bob","nbf":1500,"scope":""})"))), "User:bob");
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token()), refused, "claim login"));
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token(R"({"login":"bob","scp":""})")), refused, "claim scp"));
}

TEST_F(OAuthAcceptor, the_first_message_follows_rfc_7628) {
  const auto acceptor = open().value();
  for (const auto& [before, after] : java_compat::Rows2{{"n,a=ann,\1auth=Bearer ", "\1\1"},
                                                        {"n,,\1auth=bEARER  ", "\1\1"},
                                                        {"n,,\1host=h\1auth=Bearer ", "\1key=value\1\1"}}) {
    const auto exchange = acceptor.begin();
    EXPECT_EQ(java_compat::outcome(exchange->step(fmt::format("{}{}{}", before, token(), after), clock.wall())), "")
        << before;
    EXPECT_EQ(exchange->identity.value_or(io::Identity()).expires, WallTime{2'000'000});
  }
  for (const auto& [before, after, message] : java_compat::Rows3{
           {"y,,\1auth=Bearer ", "\1\1", "not OAUTHBEARER"},
           {"n,,auth=Bearer ", "\1\1", "not OAUTHBEARER"},
           {"n,,\1auth=Bearer ", "\1", "not OAUTHBEARER"},
           {"n,,\1xauth=Bearer ", "\1\1", "not OAUTHBEARER"},
           {"n,,\1auth=Basic ", "\1\1", "no bearer token"},
           {"n,a=bob,\1auth=Bearer ", "\1\1", "authorization id"},
       }) {
    const auto exchange = acceptor.begin();
    const auto response = exchange->step(fmt::format("{}{}{}", before, token(), after), clock.wall());
    EXPECT_TRUE(java_compat::fails_with(response, refused, message)) << before;
    EXPECT_FALSE(exchange->identity);
  }
}

TEST_F(OAuthAcceptor, a_broken_key_file_keeps_the_keys_and_a_new_one_replaces_them) {
  const auto acceptor = open().value();
  directory.write("keys", "busy");
  EXPECT_TRUE(java_compat::fails_with(acceptor.keep_up(), ErrorCode::INVALID_CONFIG, "keys, keeping the old ones"));
  EXPECT_EQ(java_compat::outcome(log_in(acceptor, token())), "User:ann");
  publish(std::string(40, 'n'));
  EXPECT_TRUE(acceptor.keep_up());
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token()), refused, "no key of the issuer"));
}

TEST_F(OAuthAcceptor, incomplete_settings_are_named) {
  const auto complete = settings;
  for (const char* key : {"sasl.oauthbearer.expected.audience", "sasl.oauthbearer.expected.issuer",
                          "sasl.oauthbearer.jwks.endpoint.url"}) {
    settings = complete;
    settings.erase(key);
    EXPECT_TRUE(java_compat::fails_with(open(), ErrorCode::INVALID_CONFIG, fmt::format("{}: it is not set", key)));
  }
  settings["sasl.oauthbearer.jwks.endpoint.url"] = url + "2";
  EXPECT_TRUE(java_compat::fails_with(open(), ErrorCode::INVALID_CONFIG, "is not allowed"));
}

TEST_F(OAuthAcceptor, the_keys_of_an_issuer_select_the_validator) {
  settings.erase("sasl.server.callback.handler.class");
  const auto acceptor = open({{"unsecuredLoginStringClaim_sub", "unused"}}).value();
  EXPECT_EQ(java_compat::outcome(log_in(acceptor, token())), "User:ann");
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token("{}", "none")), refused, "no key of the issuer"));
}

TEST_F(OAuthAcceptor, unsigned_tokens_need_an_explicit_choice) {
  settings.clear();
  EXPECT_TRUE(java_compat::fails_with(open(), ErrorCode::INVALID_CONFIG, "jwks.endpoint.url"));
  const auto acceptor = open({{"unsecuredLoginStringClaim_sub", "node"}}).value();
  EXPECT_TRUE(acceptor.is_unsecured);
  EXPECT_EQ(java_compat::outcome(log_in(acceptor, token(R"({"iat":null,"exp":1000.5})", "none"))), "User:ann");
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token()), refused, "it is signed"));
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token(R"({"exp":1000})", "none")), refused, "expired"));
  EXPECT_TRUE(java_compat::fails_with(log_in(acceptor, token(R"({"iat":1001})", "none")), refused, "not valid yet"));

  const auto scoped = open({{"unsecuredValidatorRequiredScope", "a b"}}).value();
  EXPECT_EQ(java_compat::outcome(log_in(scoped, token(R"({"scope":["b","c","a"]})", "none"))), "User:ann");
  const auto lacking =
      log_in(scoped, token(R"({"scope":"a"})", "none"), R"({"status":"insufficient_scope", "scope":"[a, b]"})");
  EXPECT_TRUE(java_compat::fails_with(lacking, refused, "scope b"));
  EXPECT_TRUE(java_compat::fails_with(open({{"unsecuredValidatorAllowableClockSkewMs", "-1"}}),
                                      ErrorCode::INVALID_CONFIG, "ClockSkewMs"));
}

}  // namespace acceptor_test
}  // namespace castellan::sasl
