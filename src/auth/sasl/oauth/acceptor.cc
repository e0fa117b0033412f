// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// OAUTHBEARER (RFC 7628) at a listener.
//
//   client  n,[a=id],^Aauth=Bearer TOKEN^A[key=value^A]^A
//   server  nothing; or {"status":"invalid_token"}, and the client's ^A ends the login
//
// With OAuthBearerValidatorCallbackHandler a token must be signed by the issuer (KIP-768). Without it, as in Apache
// Kafka, it must be unsigned, and so anybody is who they say.

#include <atomic>
#include <mutex>
#include <set>

#include "auth/sasl/oauth/jwt.h"
#include "auth/sasl/oauth/web_address.h"
#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "system/io/posix/small_file.h"

namespace castellan::sasl {
namespace {

// The issuer's keys. No login waits for the issuer: a token of an unknown key is refused, and the keys are asked for.
class IssuerKeys {
 public:
  IssuerKeys(WebAddress address, Duration refresh, const io::Clock& clock)
      : address_(std::move(address)), refresh_(refresh), clock_(clock) {}

  Result<void> load(Duration pause, Duration timeout) {
    stamp_ = stamp();
    due_ = clock_.monotonic() + std::min(refresh_, spared);
    TRY(const auto text, address_.ask_with_retries(pause, timeout));
    auto keys = parse_jwks(text);
    if (!keys) return fail(ErrorCode::INVALID_CONFIG, "{}: {}", address_.text(), keys.error().message);
    due_ = clock_.monotonic() + refresh_;
    must_warn_ = keys->empty() && (must_warn_ || !was_empty_);
    was_empty_ = keys->empty();
    const std::lock_guard lock(mutex_);
    keys_ = std::move(*keys);
    return {};
  }

  Result<void> keep_up() {
    if (std::exchange(must_warn_, false))
      return fail(ErrorCode::INVALID_CONFIG, "{} has no key for signatures: every token is refused", address_.text());
    const MonotonicTime now = clock_.monotonic();
    const bool wished = now >= next_wish_ && missed_.exchange(false);
    if (wished) next_wish_ = now + spared;
    if (!wished && now < due_ && stamp() == stamp_) return {};
    const auto loaded = load({}, {});
    if (!loaded)
      return fail(loaded.error(), "cannot refresh the issuer's keys, keeping the old ones: {}", loaded.error().message);
    return {};
  }

  Result<void> check(const Jwt& jwt) {
    std::unique_lock lock(mutex_);
    const auto keys = keys_;
    lock.unlock();
    auto checked = check_signature(jwt, keys);
    if (!checked && !std::ranges::count(keys, string_at(jwt.header, "kid"), &Jwk::id)) missed_ = true;
    return checked;
  }

 private:
  static constexpr Duration spared =
      std::chrono::seconds(10);  // between requests that unauthenticated clients or failures cause
  std::string stamp() const { return io::file_stamp(address_.file().value_or("")); }

  const WebAddress address_;
  const Duration refresh_;
  const io::Clock& clock_;
  std::string stamp_;
  MonotonicTime due_, next_wish_;
  bool was_empty_ = false, must_warn_ = false;
  std::atomic<bool> missed_ = false;
  std::mutex mutex_;
  std::vector<Jwk> keys_;
};

struct TokenRules {
  std::shared_ptr<IssuerKeys> keys;  // none: unsigned tokens
  std::string issuer;                // empty: any
  std::vector<std::string> audiences;
  std::string subject_claim, scope_claim;
  std::string scopes;  // that a token must have, with blanks
  std::chrono::milliseconds skew{};
};

Result<WallTime> check_times(const Json& claims, const TokenRules& rules, WallTime now) {
  TRY(const auto expires, time_at(claims, "exp"));
  TRY(const auto issued, time_at(claims, "iat"));
  TRY(const auto begins, time_at(claims, rules.keys ? "nbf" : "iat"));
  if (!expires || (rules.keys && !issued)) return fail(login_failed, "it has no claim {}", expires ? "iat" : "exp");
  if (*expires + rules.skew <= now || issued > expires) return fail(login_failed, "it has expired");
  if (begins > expires) return fail(login_failed, "it expires before it becomes valid");
  if (begins > now + rules.skew) return fail(login_failed, "it is not valid yet");
  return *expires;
}

// No built-in authorizer looks at scopes. But the nodes of a mixed cluster are to agree on who gets in.
Result<void> check_scopes(const Json& claims, const std::string& claim) {
  std::set<std::string> seen;
  for (const std::string& scope : strings_at(claims, claim)) {
    if (trimmed(scope).empty()) return fail(login_failed, "its claim {} has an empty scope", claim);
    if (!seen.emplace(trimmed(scope)).second) return fail(login_failed, "its claim {} has a scope twice", claim);
  }
  return {};
}

class OAuthExchange final : public Exchange {
 public:
  explicit OAuthExchange(std::shared_ptr<const TokenRules> rules) : rules_(std::move(rules)) {}

  Result<std::string> step(std::string_view message, WallTime now) override {
    if (!refusal_.empty()) return fail(login_failed, "the token is refused: {}", refusal_);
    auto head = words::split(message, ',', 3);
    const bool formed = head.size() == 3 && head[0] == "n" && (head[1].empty() || words::skip(head[1], "a=")) &&
                        head[2].starts_with('\1') && head[2].ends_with("\1\1");
    constexpr std::string_view key = "\1auth=", scheme = "bearer ";
    if (!formed || !head[2].contains(key)) return fail(login_failed, "its first message is not OAUTHBEARER");
    const std::string_view value = words::split(head[2].substr(head[2].find(key) + key.size()), '\1', 2).front();
    if (words::lower_case(value.substr(0, scheme.size())) != scheme)
      return fail(login_failed, "its token is no bearer token");
    told = R"({"status":"invalid_token"})";
    auto owner = check(trimmed(value.substr(scheme.size())), now);
    if (!owner) {
      refusal_ = owner.error().message;
      return told;
    }
    if (!head[1].empty() && fmt::format("User:{}", head[1]) != owner->principal) {
      told = other_authorization_id;
      return unexpected({login_failed, told});
    }
    identity = std::move(*owner);
    return "";
  }

 private:
  Result<io::Identity> check(std::string_view token, WallTime now) {
    const TokenRules& rules = *rules_;
    TRY(const Jwt jwt, parse_jwt(token));
    if (rules.keys) {
      TRY_VOID(rules.keys->check(jwt));
      TRY_VOID(check_scopes(jwt.claims, rules.scope_claim));
    } else if (string_at(jwt.header, "alg") != "none" || !jwt.signature.empty()) {
      return fail(login_failed, "it is signed, and the listener takes only unsigned tokens");
    }
    TRY(const WallTime expires, check_times(jwt.claims, rules, now));
    if (const auto issuer = string_at(jwt.claims, "iss"); !rules.issuer.empty() && issuer != rules.issuer) {
      return fail(login_failed, "its issuer is '{}', not sasl.oauthbearer.expected.issuer", words::printable(issuer));
    }
    if (!rules.audiences.empty() &&
        std::ranges::find_first_of(rules.audiences, strings_at(jwt.claims, "aud")) == rules.audiences.end()) {
      return fail(login_failed, "it is for none of sasl.oauthbearer.expected.audience");
    }
    const std::string subject(trimmed(string_at(jwt.claims, rules.subject_claim)));
    // A principal has to fit a string of the protocol.
    if (subject.empty() || subject.size() > 4096)
      return fail(login_failed, "its claim {} names nobody", rules.subject_claim);
    for (const std::string_view scope : words::split(rules.scopes, ' ')) {
      if (scope.empty() || std::ranges::count(strings_at(jwt.claims, rules.scope_claim), scope)) continue;
      told = fmt::format(R"({{"status":"insufficient_scope", "scope":"[{}]"}})",
                         fmt::join(words::split(rules.scopes, ' '), ", "));
      return fail(login_failed, "it lacks the scope {}", scope);
    }
    return io::Identity{.principal = "User:" + subject, .expires = expires};
  }

  std::shared_ptr<const TokenRules> rules_;
  std::string refusal_;
};

Result<TokenRules> rules_for_signed(const Setup& setup) {
  const auto& settings = setup.settings;
  TokenRules rules{.issuer = settings.text("sasl.oauthbearer.expected.issuer"),
                   .audiences = settings.list("sasl.oauthbearer.expected.audience"),
                   .subject_claim = settings.text("sasl.oauthbearer.sub.claim.name"),
                   .scope_claim = settings.text("sasl.oauthbearer.scope.claim.name"),
                   .skew = std::chrono::seconds(settings.integer("sasl.oauthbearer.clock.skew.seconds"))};
  if (rules.audiences.empty() && !settings.boolean("sasl.oauthbearer.allow.unverified.audience")) {
    return settings.refuse("sasl.oauthbearer.expected.audience",
                           "it is not set. Set it, or sasl.oauthbearer.allow.unverified.audience=true");
  }
  if (rules.issuer.empty() && !settings.boolean("sasl.oauthbearer.allow.unverified.issuer")) {
    return settings.refuse("sasl.oauthbearer.expected.issuer",
                           "it is not set. Set it, or sasl.oauthbearer.allow.unverified.issuer=true");
  }
  constexpr config::TextKey key = "sasl.oauthbearer.jwks.endpoint.url";
  TRY(auto address, WebAddress::of(setup, key));
  rules.keys = std::make_shared<IssuerKeys>(
      std::move(address), settings.milliseconds("sasl.oauthbearer.jwks.endpoint.refresh.ms"), setup.clock);
  const auto loaded = rules.keys->load(settings.milliseconds("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
                                       settings.milliseconds("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms"));
  if (!loaded) return settings.refuse(key, loaded.error().message);
  return rules;
}

Result<TokenRules> rules_for_unsigned(const LoginModule& module) {
  const auto skew = parse_number<uint32_t>(module.option("unsecuredValidatorAllowableClockSkewMs", "0"));
  if (!skew)
    return fail(ErrorCode::INVALID_CONFIG,
                "the JAAS option unsecuredValidatorAllowableClockSkewMs is no number of milliseconds");
  return TokenRules{.subject_claim = module.option("unsecuredValidatorPrincipalClaimName", "sub"),
                    .scope_claim = module.option("unsecuredValidatorScopeClaimName", "scope"),
                    .scopes = module.option("unsecuredValidatorRequiredScope"),
                    .skew = std::chrono::milliseconds(*skew)};
}

}  // namespace

Result<bool> takes_signed_tokens(const config::SecuritySettings& settings, const LoginModule& module) {
  const std::string handler = settings.text("sasl.server.callback.handler.class");
  if (handler.ends_with(".OAuthBearerUnsecuredValidatorCallbackHandler")) return false;
  constexpr config::TextKey keys = "sasl.oauthbearer.jwks.endpoint.url";
  if (handler.ends_with(".OAuthBearerValidatorCallbackHandler") || !settings.text(keys).empty()) return true;
  const auto is_for_unsigned = [](const auto& option) { return option.first.starts_with("unsecured"); };
  if (std::ranges::any_of(module.options, is_for_unsigned)) return false;
  return settings.refuse(keys,
                         "it is not set, so OAUTHBEARER would admit anybody under any name. Set it. For a test with "
                         "unsigned tokens, add the JAAS option unsecuredValidatorPrincipalClaimName=sub");
}

Result<Acceptor> oauth_acceptor(const Setup& setup) {
  TRY(const bool is_signed, takes_signed_tokens(setup.settings, setup.module));
  TRY(auto rules, is_signed ? rules_for_signed(setup) : rules_for_unsigned(setup.module));
  Acceptor acceptor{
      .begin = [shared = std::make_shared<TokenRules>(rules)] { return std::make_unique<OAuthExchange>(shared); },
      .is_unsecured = !is_signed};
  if (is_signed) acceptor.keep_up = [keys = rules.keys] { return keys->keep_up(); };
  return acceptor;
}

}  // namespace castellan::sasl
