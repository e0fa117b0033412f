// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A SASL mechanism from both sides. Each is set up once from the settings, and then makes an Exchange for each login at
// a listener, or an Attempt for each login elsewhere. Messages are bytes in strings.
//
// What is set up serves any number of threads; an Exchange or Attempt one at a time.

#pragma once

#include "auth/sasl/jaas.h"
#include "metadata/authorizer/scram.h"
#include "system/io/authenticator.h"
#include "system/io/clock.h"

namespace castellan::sasl {

class Exchange {
 public:
  virtual ~Exchange() = default;
  // The response to the client's message. An error ends the login; its text is for the log and has no secret.
  virtual Result<std::string> step(std::string_view message, WallTime now) = 0;

  std::optional<io::Identity> identity;  // set by the last step
  std::string told;                      // what the client hears of an error; empty: that its credentials are invalid
};

class Attempt {
 public:
  virtual ~Attempt() = default;
  // The next message, by the server's last one, which is empty at first. None: the login is complete. May ask other
  // servers, and block.
  virtual Result<std::optional<std::string>> step(std::string_view challenge) = 0;
  // The server has refused the credentials. True if the next attempt will have others, which are still untried.
  virtual bool switch_credentials() { return false; }
};

struct Acceptor {
  std::function<std::unique_ptr<Exchange>()> begin;
  bool takes_time = true;
  bool is_unsecured = false;
  // To be called once a second, on a thread that may block. An error is for the log.
  std::function<Result<void>()> keep_up;
};
using Initiator = std::function<std::unique_ptr<Attempt>(const std::string& host)>;

struct ScramUser {
  Bytes salt;
  security::ScramKeys keys;
  int32_t iterations = 0;
  io::Revocation revocation = nullptr;
};
struct Token {
  std::vector<std::string> passwords;  // one for each decoding of the secret key (common/base/latin1.h)
  io::Identity owner;
};
// Who the metadata knows at this moment. Called on any thread.
struct Users {
  std::function<std::optional<ScramUser>(security::ScramMechanism, const std::string& name)> scram;
  std::function<std::optional<Token>(const std::string& id)> token;
};

struct Setup {
  config::SecuritySettings settings;
  LoginModule module;
  const io::Clock& clock;  // outlives what is set up
};

// By the mechanism's name. They read files and may ask other servers. Errors are INVALID_CONFIG.
Result<Acceptor> acceptor_of(const std::string& mechanism, const config::SecuritySettings& settings, const Users& users,
                             const io::Clock& clock);
Result<Initiator> initiator_of(const std::string& mechanism, const config::SecuritySettings& settings,
                               const io::Clock& clock);

// Who this side is to a listener with the same settings, as in "alice". It is empty when only an issuer knows.
std::optional<std::string> own_user_name(const std::string& mechanism, const config::SecuritySettings& settings);

// Logs in with each decoding of the module's name and password in turn (common/base/latin1.h), until one is accepted.
Initiator with_each_decoding(const LoginModule& module, const std::function<Initiator(const LoginModule&)>& make);

Acceptor plain_acceptor(const LoginModule& module);
Initiator plain_initiator(const LoginModule& module);
Acceptor scram_acceptor(security::ScramMechanism mechanism, Users users);
Initiator scram_initiator(security::ScramMechanism mechanism, const LoginModule& module);
// Returns whether a listener validates signatures. It fails if its settings choose neither kind of token.
Result<bool> takes_signed_tokens(const config::SecuritySettings& settings, const LoginModule& module);
Result<Acceptor> oauth_acceptor(const Setup& setup);
Result<Initiator> oauth_initiator(const Setup& setup);
Result<Acceptor> kerberos_acceptor(const Setup& setup);
Result<Initiator> kerberos_initiator(const Setup& setup);

inline constexpr ErrorCode login_failed = ErrorCode::SASL_AUTHENTICATION_FAILED;
inline constexpr std::string_view other_authorization_id =
    "Authentication failed: Client requested an authorization id that is different from username";

// In a time that says nothing about where they differ.
bool same_secret(std::string_view one, std::string_view other);
// So many unpredictable letters and digits.
std::string random_text(size_t length);

}  // namespace castellan::sasl
