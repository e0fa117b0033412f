// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/java_compat/testing.h"
#include "auth/sasl/mechanism.h"
#include "common/base/base64.h"

namespace castellan::sasl {
namespace scram_test {

using security::ScramMechanism;

constexpr auto sha256 = ScramMechanism::SCRAM_SHA_256;
constexpr auto refused = ErrorCode::SASL_AUTHENTICATION_FAILED;
constexpr WallTime token_expiry{1000};
const std::string salt = "W22ZaJ0SNY7soEsUEjb6gQ==";

struct FinalMessages {
  std::string client, server;
};

// RFC 5802, section 3, for SHA-256 and 4096 iterations.
FinalMessages final_messages(const std::string& client_first, const std::string& server_first,
                             std::string_view password = "pencil", std::string nonce = {}) {
  if (nonce.empty()) nonce = server_first.substr(0, server_first.find(','));
  const size_t bare = client_first.find(',', 2) + 1;
  const std::string start = fmt::format("c={},{}", to_base64(as_bytes(client_first.substr(0, bare))), nonce);
  const std::string auth_message = fmt::format("{},{},{}", client_first.substr(bare), server_first, start);
  const Bytes salted = security::scram_salted_password(sha256, password, *decode_base64(salt), 4096);
  Bytes proof = security::scram_hmac(sha256, salted, "Client Key");
  const Bytes signature = security::scram_hmac(sha256, security::scram_hash(sha256, proof), auth_message);
  for (size_t i = 0; i < proof.size(); ++i) proof[i] ^= signature[i];
  const Bytes server_key = security::scram_hmac(sha256, salted, "Server Key");
  return {start + ",p=" + to_base64(proof), "v=" + to_base64(security::scram_hmac(sha256, server_key, auth_message))};
}

// The users "user", "a,b=c" and "weak" have the password "pencil". The delegation token "id" has "hmac".
std::unique_ptr<Exchange> server(ScramMechanism mechanism = sha256) {
  Users users;
  users.scram = [](ScramMechanism wanted, const std::string& name) -> std::optional<ScramUser> {
    if (name != "user" && name != "a,b=c" && name != "weak") return std::nullopt;
    ScramUser user{.salt = *decode_base64(salt), .iterations = name == "weak" ? 4095 : 4096};
    user.keys =
        security::scram_keys(wanted, security::scram_salted_password(wanted, "pencil", user.salt, user.iterations));
    return user;
  };
  users.token = [](const std::string& id) -> std::optional<Token> {
    if (id != "id") return std::nullopt;
    return Token{{"hmac"}, {"User:owner", true, token_expiry}};
  };
  return scram_acceptor(mechanism, users).begin();
}

std::unique_ptr<Attempt> client(const config::ConfigMap& options = {{"username", "user"}, {"password", "pencil"}},
                                ScramMechanism mechanism = sha256) {
  return scram_initiator(mechanism, {.options = options})("host");
}

Result<io::Identity> log_in(ScramMechanism mechanism, const config::ConfigMap& options, WallTime now = {}) {
  const auto exchange = server(mechanism);
  const auto attempt = client(options, mechanism);
  for (std::string challenge;;) {
    TRY(const auto message, attempt->step(challenge));
    if (!message) return exchange->identity.value();
    TRY(challenge, exchange->step(*message, now));
  }
}

TEST(Scram, the_reference_of_these_tests_gives_the_example_of_rfc_7677) {
  const std::string nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const auto messages = final_messages("n,,n=user,r=rOprNGfwEbeRWgbNEkqO", nonce + ",s=" + salt + ",i=4096");
  EXPECT_EQ(messages.client, "c=biws," + nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_EQ(messages.server, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST(Scram, the_server_accepts_a_correct_proof_and_signs) {
  for (const auto& [first, principal] : java_compat::Rows2{
           {"n,,n=user,r=abc", "User:user"},
           {"n,a=user,n=user,r=abc", "User:user"},
           {"n,,n=a=2Cb=3Dc,r=abc", "User:a,b=c"},
           {"n,,n=user,r=abc,other=x", "User:user"},
           {"n,,n=user,r=abc,tokenauth=false", "User:user"},
       }) {
    const auto exchange = server();
    const std::string challenge = java_compat::outcome(exchange->step(first, {}));
    ASSERT_TRUE(challenge.starts_with("r=abc") && challenge.ends_with(",s=" + salt + ",i=4096")) << challenge;
    EXPECT_NE(challenge, java_compat::outcome(server()->step(first, {}))) << "the nonce is repeated";
    EXPECT_FALSE(exchange->identity);
    const auto messages = final_messages(first, challenge);
    EXPECT_EQ(java_compat::outcome(exchange->step(messages.client, {})), messages.server) << first;
    EXPECT_EQ(exchange->identity.value_or(io::Identity()).principal, principal);
  }
}

TEST(Scram, the_server_refuses_an_invalid_first_message) {
  for (const char* first : {"", "n,,n=user", "n,,n=user,r=", "n,,r=abc,n=user", "y,,n=user,r=abc",
                            "p=tls-unique,,n=user,r=abc", "n,user,n=user,r=abc", "n,,n=a=2cb,r=abc", "n,,n=a=,r=abc"})
    EXPECT_TRUE(java_compat::fails_with(server()->step(first, {}), refused, "not SCRAM")) << first;
  for (const auto& [first, logged, response] : java_compat::Rows3{
           {"n,,n=user,r=" + std::string(5000, 'a'), "5012 bytes", ""},
           {"n,a=admin,n=user,r=abc", "authorization id",
            "Authentication failed: Client requested an authorization id that is different from username"},
       }) {
    const auto exchange = server();
    EXPECT_TRUE(java_compat::fails_with(exchange->step(first, {}), refused, logged));
    EXPECT_EQ(exchange->told, response) << logged;
  }
}

TEST(Scram, the_server_refuses_an_invalid_final_message) {
  const std::string first = "n,,n=user,r=abc";
  const auto expect_refusal = [&](std::string_view logged, const std::function<std::string(const std::string&)>& last) {
    const auto exchange = server();
    const std::string message = last(exchange->step(first, {}).value());
    EXPECT_TRUE(java_compat::fails_with(exchange->step(message, {}), refused, logged)) << message;
    EXPECT_FALSE(exchange->identity) << message;
  };
  expect_refusal("wrong password",
                 [&](const auto& challenge) { return final_messages(first, challenge, "pen").client; });
  expect_refusal("nonce",
                 [&](const auto& challenge) { return final_messages(first, challenge, "pencil", "r=abc").client; });
  expect_refusal("nonce", [&](const auto&) { return final_messages(first, server()->step(first, {}).value()).client; });
  for (const auto& row : java_compat::Rows2{
           {"", "not SCRAM"}, {",p=!", "not SCRAM"}, {",p=", "wrong password"}, {",p=AAAA", "wrong password"}}) {
    expect_refusal(
        row[1], [&](const auto& challenge) { return "c=biws," + challenge.substr(0, challenge.find(',')) + row[0]; });
  }
}

TEST(Scram, the_client_proves_the_password_and_checks_the_signature) {
  for (const bool is_genuine : {true, false}) {
    const auto attempt = client();
    const std::string first = attempt->step("").value().value();
    ASSERT_TRUE(first.starts_with("n,,n=user,r=")) << first;
    const std::string challenge = fmt::format("{}xyz,s={},i=4096", first.substr(10), salt);
    EXPECT_EQ(attempt->step(challenge).value(), final_messages(first, challenge).client);
    const auto end = attempt->step(final_messages(first, challenge, is_genuine ? "pencil" : "pen").server);
    if (is_genuine) EXPECT_EQ(end.value(), std::nullopt);
    else EXPECT_TRUE(java_compat::fails_with(end, refused, "signature is wrong"));
  }
}

TEST(Scram, the_client_refuses_an_invalid_challenge) {
  for (const auto& [rest, message] : java_compat::Rows2{
           {"x", "not SCRAM"},
           {"x,s=!,i=4096", "not SCRAM"},
           {"x,i=4096,s=AAAA", "not SCRAM"},
           {"x,s=AAAA,i=4095", "4095 times"},
           {"x,s=AAAA,i=2000000", "2000000 times"},
       }) {
    const auto attempt = client();
    const std::string nonce = attempt->step("").value()->substr(10);
    EXPECT_TRUE(java_compat::fails_with(attempt->step(nonce + rest), refused, message)) << rest;
  }
  const auto attempt = client();
  ASSERT_TRUE(attempt->step(""));
  EXPECT_TRUE(java_compat::fails_with(attempt->step("r=other,s=AAAA,i=4096"), refused, "not SCRAM"));
  EXPECT_TRUE(java_compat::fails_with(client({{"password", "pencil"}})->step(""), refused, "no username"));
}

TEST(Scram, users_and_delegation_tokens_log_in_with_both_mechanisms) {
  for (const auto mechanism : {sha256, ScramMechanism::SCRAM_SHA_512}) {
    const auto user = log_in(mechanism, {{"username", "a,b=c"}, {"password", "pencil"}}).value();
    EXPECT_EQ(user.principal, "User:a,b=c");
    EXPECT_FALSE(user.by_token);
    config::ConfigMap token{{"username", "id"}, {"password", "hmac"}, {"tokenauth", "true"}};
    const auto owner = log_in(mechanism, token, {999}).value();
    EXPECT_EQ(owner.principal, "User:owner");
    EXPECT_TRUE(owner.by_token);
    EXPECT_EQ(owner.expires, token_expiry);
    EXPECT_TRUE(java_compat::fails_with(log_in(mechanism, token, {1001}), refused, "expired"));
    token["password"] = "other";
    EXPECT_TRUE(java_compat::fails_with(log_in(mechanism, token), refused, "wrong password"));
  }
}

TEST(Scram, an_unknown_name_is_refused_only_after_its_proof) {
  for (const auto& [first, logged] : java_compat::Rows2{{"n,,n=nobody,r=abc", "no such user"},
                                                        {"n,,n=id,r=abc", "no such user"},
                                                        {"n,,n=user,r=abc,tokenauth=true", "no such delegation token"},
                                                        {"n,,n=weak,r=abc", "4095"}}) {
    const auto exchange = server();
    const std::string challenge = java_compat::outcome(exchange->step(first, {}));
    ASSERT_TRUE(challenge.ends_with(",i=4096")) << challenge;
    EXPECT_TRUE(java_compat::fails_with(exchange->step(final_messages(first, challenge).client, {}), refused, logged));
    EXPECT_EQ(exchange->told, "");
    EXPECT_FALSE(exchange->identity);
  }
}

TEST(Scram, an_unknown_name_has_a_salt_of_its_own_that_stays) {
  const auto salt_of = [](const std::string& name) {
    const std::string challenge = server()->step("n,,n=" + name + ",r=abc", {}).value();
    return challenge.substr(challenge.find(",s="));
  };
  EXPECT_EQ(salt_of("nobody"), salt_of("nobody"));
  EXPECT_NE(salt_of("nobody"), salt_of("another"));
}

}  // namespace scram_test
}  // namespace castellan::sasl
