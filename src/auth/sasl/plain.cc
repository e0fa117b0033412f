// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// PLAIN (RFC 4616): [authorization id] NUL user NUL password. A listener's users are its JAAS options user_NAME.

#include "auth/sasl/mechanism.h"
#include "common/base/latin1.h"
#include "common/base/words.h"

namespace castellan::sasl {
namespace {

class PlainExchange final : public Exchange {
 public:
  explicit PlainExchange(std::shared_ptr<const LoginModule> module) : module_(std::move(module)) {}

  Result<std::string> step(std::string_view message, WallTime) override {
    const auto parts = words::split(message, '\0', 4);
    if (parts.size() != 3)
      return refuse(fmt::format("Invalid SASL/PLAIN response: expected 3 tokens, got {}", parts.size()));
    const std::string user(parts[1]);
    if (user.empty()) return refuse("Authentication failed: username not specified");
    if (parts[2].empty()) return refuse("Authentication failed: password not specified");
    const std::string known = known_name(user), password = module_->option("user_" + known);
    bool matches = false;
    for (const std::string& candidate : decodings_of(password)) matches |= same_secret(candidate, parts[2]);
    if (!matches) {
      told = "Authentication failed: Invalid username or password";
      // A name that nobody has may be a password in the wrong field.
      return fail(login_failed, "{}", password.empty() ? "no such user" : "wrong password of " + known);
    }
    if (!parts[0].empty() && parts[0] != user) return refuse(other_authorization_id);
    identity = {"User:" + known};
    return "";
  }

 private:
  // The user's name as the listener's configuration has it, and so as super.users has it.
  std::string known_name(const std::string& sent) const {
    for (std::string& name : decodings_of(sent)) {
      if (module_->options.contains("user_" + name)) return std::move(name);
    }
    return sent;
  }

  std::unexpected<Error> refuse(std::string_view why) {
    told = why;
    return unexpected({login_failed, told});
  }

  std::shared_ptr<const LoginModule> module_;
};

class PlainAttempt final : public Attempt {
 public:
  explicit PlainAttempt(std::string message) : message_(std::move(message)) {}
  Result<std::optional<std::string>> step(std::string_view) override { return std::exchange(message_, std::nullopt); }

 private:
  std::optional<std::string> message_;
};

}  // namespace

Acceptor plain_acceptor(const LoginModule& module) {
  return {.begin = [users = std::make_shared<LoginModule>(module)] { return std::make_unique<PlainExchange>(users); },
          .takes_time = false};
}

Initiator plain_initiator(const LoginModule& module) {
  return [message = '\0' + module.option("username") + '\0' + module.option("password")](const std::string&) {
    return std::make_unique<PlainAttempt>(message);
  };
}

}  // namespace castellan::sasl
