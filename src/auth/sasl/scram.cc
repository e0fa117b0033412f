// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// SCRAM (RFC 5802) without channel binding. With tokenauth=true the name is a delegation token's id (KIP-48).
//
//   client  n,[a=id],n=name,r=nonce[,tokenauth=true]
//   server  r=both nonces,s=salt,i=iterations
//   client  c=base64 of "n,[a=id],",r=both nonces,p=proof
//   server  v=signature

#include <algorithm>
#include <mutex>

#include "auth/sasl/mechanism.h"
#include "common/base/base64.h"
#include "common/base/parse_number.h"
#include "common/base/words.h"

namespace castellan::sasl {
namespace {

using security::ScramMechanism;

constexpr size_t max_scram_message = 4096;  // the first one is kept until the last comes
constexpr size_t nonce_letters = 26;

std::optional<std::string> unescaped_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    if (words::skip(text, "=2C")) name += ',';
    else if (words::skip(text, "=3D")) name += '=';
    else if (text.front() == '=' || text.front() == '\0') return std::nullopt;
    else name += std::exchange(text, text.substr(1)).front();
  }
  return name;
}

// A client's key becomes its proof, and the proof the key again.
Bytes masked(Bytes key, const Bytes& signature) {
  for (size_t i = 0; i < std::min(key.size(), signature.size()); ++i) key[i] ^= signature[i];
  return key;
}

class ScramExchange final : public Exchange {
 public:
  ScramExchange(ScramMechanism mechanism, Users users) : mechanism_(mechanism), users_(std::move(users)) {}

  Result<std::string> step(std::string_view message, WallTime now) override {
    if (message.size() > max_scram_message) return fail(login_failed, "a SCRAM message of {} bytes", message.size());
    return nonce_.empty() ? first(message, now) : last(message);
  }

 private:
  Result<std::string> first(std::string_view message, WallTime now) {
    auto parts = words::split(message, ',');
    const bool formed = parts.size() >= 4 && parts[0] == "n" && (parts[1].empty() || words::skip(parts[1], "a=")) &&
                        words::skip(parts[2], "n=") && words::skip(parts[3], "r=") && !parts[3].empty();
    const auto name = formed ? unescaped_name(parts[2]) : std::nullopt;
    if (!name) return fail(login_failed, "its first message is not SCRAM");
    const bool by_token = std::any_of(parts.begin() + 4, parts.end(),
                                      [](auto part) { return words::lower_case(part) == "tokenauth=true"; });
    // A refusal before the proof would tell a stranger which names exist.
    found_ = by_token ? find_token(*name, now) : find_user(*name);
    if (!found_) user_ = {.salt = stand_in_salt(*name), .iterations = security::scram_iterations_min};
    if (!found_ && by_token) user_.salt = to_bytes(random_text(nonce_letters));  // A token's salt is new each time.
    if (!parts[1].empty() && parts[1] != parts[2]) {
      told = other_authorization_id;
      return unexpected({login_failed, told});
    }
    nonce_ = fmt::format("r={}{}", parts[3], random_text(nonce_letters));
    std::string response = fmt::format("{},s={},i={}", nonce_, to_base64(user_.salt), user_.iterations);
    said_ = fmt::format("{},{},", words::split(message, ',', 3).back(), response);
    return response;
  }

  // Returns a salt in the form of Java's, which stays the same for a name while the process runs.
  Bytes stand_in_salt(const std::string& name) const {
    static const std::string secret = random_text(nonce_letters);
    constexpr std::string_view digits = "0123456789abcdefghijklmnopqrstuvwxyz";
    Bytes salt = security::scram_hmac(mechanism_, as_bytes(secret), name);
    salt.resize(25);
    for (uint8_t& byte : salt) byte = static_cast<uint8_t>(digits[byte % digits.size()]);
    return salt;
  }

  Result<void> find_user(const std::string& name) {
    auto user = users_.scram(mechanism_, name);
    if (!user) return fail(login_failed, "no such user of this mechanism");
    if (user->iterations < security::scram_iterations_min)
      return fail(login_failed, "the password of {} is hashed only {} times", words::printable(name), user->iterations);
    user_ = std::move(*user);
    keys_ = {user_.keys};
    claimed_ = {.principal = "User:" + name, .revocation = user_.revocation};
    return {};
  }

  Result<void> find_token(const std::string& id, WallTime now) {
    const auto token = users_.token(id);
    if (!token || token->owner.expires <= now) return fail(login_failed, "no such delegation token, or it has expired");
    user_.salt = to_bytes(random_text(nonce_letters));
    user_.iterations = security::scram_iterations_min;
    for (const std::string& password : token->passwords) {
      keys_.push_back(security::scram_keys(
          mechanism_, security::scram_salted_password(mechanism_, password, user_.salt, user_.iterations)));
    }
    claimed_ = token->owner;
    return {};
  }

  Result<std::string> last(std::string_view message) {
    auto parts = words::split(message, ',');
    const bool formed = parts.size() >= 3 && parts[0].starts_with("c=") && words::skip(parts.back(), "p=");
    const auto proof = formed ? decode_base64(parts.back()) : std::nullopt;
    if (!proof) return fail(login_failed, "its last message is not SCRAM");
    if (parts[1] != nonce_)
      return fail(login_failed, "its last message has another nonce, as librdkafka before 2.6.1 sends it");
    TRY_VOID(found_);
    said_ += message.substr(0, message.rfind(','));
    for (const security::ScramKeys& keys : keys_) {
      const Bytes key = masked(*proof, security::scram_hmac(mechanism_, keys.stored_key, said_));
      if (!same_secret(as_text(security::scram_hash(mechanism_, key)), as_text(keys.stored_key))) continue;
      identity = claimed_;
      return "v=" + to_base64(security::scram_hmac(mechanism_, keys.server_key, said_));
    }
    return fail(login_failed, "wrong password of {}", words::printable(claimed_.principal));
  }

  ScramMechanism mechanism_;
  Users users_;
  Result<void> found_;
  ScramUser user_;
  std::vector<security::ScramKeys> keys_;  // the proof has to match one of them
  io::Identity claimed_;
  std::string nonce_;
  std::string said_;  // the RFC's AuthMessage so far
};

struct ScramAccount {
  ScramMechanism mechanism{};
  LoginModule module;

  // Hashed once for all connections: an election would else wait for it.
  Bytes salted_password(const Bytes& salt, int32_t iterations) {
    const std::lock_guard lock(mutex);
    if (std::exchange(hashed_with, {salt, iterations}) != std::pair(salt, iterations)) {
      salted = security::scram_salted_password(mechanism, module.option("password"), salt, iterations);
    }
    return salted;
  }
  std::mutex mutex;
  std::pair<Bytes, int32_t> hashed_with;
  Bytes salted;
};

class ScramAttempt final : public Attempt {
 public:
  explicit ScramAttempt(std::shared_ptr<ScramAccount> account) : account_(std::move(account)) {}

  Result<std::optional<std::string>> step(std::string_view challenge) override {
    if (said_.empty()) return first();
    if (signature_.empty()) return last(challenge);
    if (!same_secret(challenge.substr(0, challenge.find(',')), signature_))
      return fail(login_failed, "the server does not know the password: its SCRAM signature is wrong");
    return std::nullopt;
  }

 private:
  Result<std::string> first() {
    const std::string name = account_->module.option("username");
    if (name.empty()) return fail(login_failed, "the JAAS login module has no username");
    said_ = "n=";
    for (const char c : name) said_ += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
    said_ += ',' + nonce_ + (account_->module.is_set("tokenauth") ? ",tokenauth=true" : "");
    return "n,," + said_;
  }

  Result<std::string> last(std::string_view challenge) {
    constexpr int32_t max_iterations = 1'000'000;
    auto parts = words::split(challenge, ',', 4);
    const bool formed =
        parts.size() >= 3 && parts[0].starts_with(nonce_) && words::skip(parts[1], "s=") && words::skip(parts[2], "i=");
    const auto salt = formed ? decode_base64(parts[1]) : std::nullopt;
    if (!salt) return fail(login_failed, "the server's first message is not SCRAM");
    const int32_t iterations = parse_number<int32_t>(parts[2]).value_or(0);
    if (iterations < security::scram_iterations_min || iterations > max_iterations)
      return fail(login_failed, "the server wants the password hashed {} times", iterations);
    const ScramMechanism mechanism = account_->mechanism;
    const Bytes salted = account_->salted_password(*salt, iterations);
    const auto keys = security::scram_keys(mechanism, salted);
    const std::string message = fmt::format("c=biws,{}", parts[0]);
    said_ += fmt::format(",{},{}", challenge, message);
    signature_ = "v=" + to_base64(security::scram_hmac(mechanism, keys.server_key, said_));
    return message + ",p=" +
           to_base64(masked(security::scram_hmac(mechanism, salted, "Client Key"),
                            security::scram_hmac(mechanism, keys.stored_key, said_)));
  }

  std::shared_ptr<ScramAccount> account_;
  std::string nonce_ = "r=" + random_text(nonce_letters);
  std::string said_;
  std::string signature_;  // that the server owes
};

}  // namespace

Acceptor scram_acceptor(ScramMechanism mechanism, Users users) {
  return {.begin = [mechanism, users = std::move(users)] { return std::make_unique<ScramExchange>(mechanism, users); }};
}

Initiator scram_initiator(ScramMechanism mechanism, const LoginModule& module) {
  auto account = std::make_shared<ScramAccount>();
  account->mechanism = mechanism;
  account->module = module;
  return [account](const std::string&) { return std::make_unique<ScramAttempt>(account); };
}

}  // namespace castellan::sasl
