// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/sasl/login.h"

#include "auth/sasl/mechanism.h"
#include "common/base/words.h"
#include "protocol/wire/header.h"
#include "protocol/wire/messages/sasl_authenticate_request.h"
#include "protocol/wire/messages/sasl_authenticate_response.h"
#include "protocol/wire/messages/sasl_handshake_request.h"
#include "protocol/wire/messages/sasl_handshake_response.h"

namespace castellan::sasl {
namespace {

// Both requests use this version. Every server since Apache Kafka 2.2 has it, so no ApiVersions request comes first.
constexpr int16_t login_version = 1;
constexpr int32_t login_correlation_id = INT32_MAX;
constexpr uint32_t max_login_response_bytes = 1 << 20;

class LoginTransport final : public io::Transport {
 public:
  LoginTransport(std::unique_ptr<Transport> inner, std::string mechanism,
                 std::function<std::unique_ptr<Attempt>()> begin, const io::Clock& clock)
      : inner_(std::move(inner)), mechanism_(std::move(mechanism)), begin_(std::move(begin)), clock_(clock) {}

  Step handshake() override {
    if (!greeted_) {
      if (const Step step = of_inner(inner_->handshake()); step.outcome != Outcome::moved) return step;
      greeted_ = true;
    }
    Result<void> good;
    if (out_.empty()) good = ask(wire::SaslHandshakeRequest{.mechanism = mechanism_});
    while (good && !out_.empty()) {
      const iovec piece{out_.data() + sent_, out_.size() - sent_};
      const Step step = piece.iov_len > 0 ? write({&piece, 1}, false) : read(std::span(in_).subspan(received_));
      if (step.outcome != Outcome::moved) return step;
      (piece.iov_len > 0 ? sent_ : received_) += step.bytes;
      if (received_ == in_.size()) good = received_ == sizeof(int32_t) ? take_size() : take_response();
    }
    if (good) return {Outcome::moved};
    error_ = good.error().message;
    return {may_retry_ ? Outcome::ended : Outcome::failed};  // after `ended` every caller connects again
  }

  bool handshake_takes_time() const override { return true; }
  bool session_is_old() const override { return old_from_ && clock_.monotonic() >= *old_from_; }
  Step read(std::span<uint8_t> room) override { return of_inner(inner_->read(room)); }
  bool holds_bytes() const override { return inner_->holds_bytes(); }
  Step write(std::span<const iovec> pieces, bool more) override { return of_inner(inner_->write(pieces, more)); }
  Step send_file(int file, uint64_t position, size_t length) override {
    return of_inner(inner_->send_file(file, position, length));
  }
  void say_goodbye() override { inner_->say_goodbye(); }

 private:
  Step of_inner(Step step) {
    if (step.outcome != Outcome::failed) return step;
    error_ = inner_->error();
    cause_ = inner_->cause();
    return step;
  }

  template <class Request>
  Result<void> ask(const Request& request) {
    TRY(const auto frame, wire::encode_request(login_version, login_correlation_id, "castellan", request));
    out_ = frame.to_bytes();
    in_.resize(sizeof(int32_t));
    sent_ = received_ = 0;
    asked_ = clock_.monotonic();
    return {};
  }

  Result<void> take_size() {
    const auto size = load_big_endian<uint32_t>(in_.data());
    if (size < sizeof(int32_t) || size > max_login_response_bytes)
      return fail(login_failed, "the response to the SASL handshake is not Kafka's; does the listener want TLS?");
    in_.resize(in_.size() + size);
    return {};
  }

  Result<void> take_mechanisms(wire::Reader& reader) {
    TRY(const auto response, wire::decode_as<wire::SaslHandshakeResponse>(login_version, reader));
    const std::string enabled = words::printable(fmt::format("{}", fmt::join(response.mechanisms, ", ")));
    if (response.error_code == static_cast<int16_t>(ErrorCode::UNSUPPORTED_SASL_MECHANISM)) {
      return fail(login_failed, "Client SASL mechanism '{}' not enabled in the server, enabled mechanisms are [{}]",
                  mechanism_, enabled);
    }
    if (response.error_code != 0) {
      return fail(login_failed,
                  "Unexpected handshake request with client mechanism {}, enabled mechanisms are [{}]: the listener "
                  "has no SASL",
                  mechanism_, enabled);
    }
    attempt_ = begin_();
    return {};
  }

  Result<void> take_response() {
    wire::Reader reader(BytesView(in_).subspan(2 * sizeof(int32_t)));  // size, correlation id
    wire::SaslAuthenticateResponse response;
    TRY_VOID(attempt_ ? wire::decode(response, login_version, reader) : take_mechanisms(reader));
    if (response.error_code != 0) {
      may_retry_ = attempt_->switch_credentials();
      return fail(login_failed, "{}", words::printable(response.error_message.value_or("Authentication failed")));
    }
    TRY(const auto message, attempt_->step(as_text(response.auth_bytes)));
    if (message) return ask(wire::SaslAuthenticateRequest{.auth_bytes = to_bytes(*message)});
    old_from_.reset();
    if (response.session_lifetime_ms > 0)
      old_from_ = asked_ + std::chrono::milliseconds(response.session_lifetime_ms / 20 * 17);
    attempt_.reset();
    out_ = in_ = Bytes();
    return {};
  }

  std::unique_ptr<Transport> inner_;
  std::string mechanism_;
  std::function<std::unique_ptr<Attempt>()> begin_;
  const io::Clock& clock_;
  bool greeted_ = false, may_retry_ = false;
  std::unique_ptr<Attempt> attempt_;  // once the mechanism is agreed
  Bytes out_, in_;                    // a request and its response; empty: no login is in progress
  size_t sent_ = 0, received_ = 0;
  MonotonicTime asked_;
  std::optional<MonotonicTime> old_from_;
};

}  // namespace

Result<io::ClientTransportFactory> with_login(io::ClientTransportFactory inner, const std::string& mechanism,
                                              const config::SecuritySettings& settings, const io::Clock& clock) {
  TRY(auto initiator, initiator_of(mechanism, settings, clock));
  return [inner = std::move(inner), initiator, mechanism, &clock](int socket, const std::string& host) {
    return std::make_unique<LoginTransport>(
        inner ? inner(socket, host) : std::make_unique<io::PlainTransport>(socket), mechanism,
        [initiator, host] { return initiator(host); }, clock);
  };
}

}  // namespace castellan::sasl
