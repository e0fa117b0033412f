// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/sasl/session.h"

#include <algorithm>

#include "common/base/words.h"
#include "protocol/wire/header.h"
#include "protocol/wire/messages/api_versions_response.h"
#include "protocol/wire/messages/sasl_authenticate_request.h"
#include "protocol/wire/messages/sasl_authenticate_response.h"
#include "protocol/wire/messages/sasl_handshake_request.h"
#include "protocol/wire/messages/sasl_handshake_response.h"

namespace castellan::sasl {
namespace {

using wire::ApiKey;

// Empty when it cannot be written.
template <class Response>
Bytes response_frame(const wire::RequestStart& start, const Response& response) {
  const auto frame = wire::encode_response(start, response);
  return frame ? frame->to_bytes() : Bytes();
}

// Responds to a request of the login that comes out of order. Other requests get no response.
Bytes illegal_state_response(const wire::RequestStart& start) {
  constexpr auto code = static_cast<int16_t>(ErrorCode::ILLEGAL_SASL_STATE);
  switch (start.api->key) {
    case ApiKey::API_VERSIONS: return response_frame(start, wire::ApiVersionsResponse{.error_code = code});
    case ApiKey::SASL_HANDSHAKE: return response_frame(start, wire::SaslHandshakeResponse{.error_code = code});
    default: return {};
  }
}

class Session final : public io::Authenticator {
 public:
  Session(OfferSource source, const io::Clock& clock) : source_(std::move(source)), offer_(source_()), clock_(clock) {}

  bool passes(BytesView frame, MonotonicTime now) override {
    if (exchange_ || frame.size() < 2 * sizeof(int16_t)) return false;
    const auto api = static_cast<ApiKey>(load_big_endian<int16_t>(frame.data()));
    if (first_mechanism_) return now < ends_ && !(api == ApiKey::SASL_HANDSHAKE && may_log_in_again(now));
    if (api != ApiKey::API_VERSIONS || version_questions_left_ == 0) return false;
    // A client that uses an unsupported version receives the supported ones, and retries.
    const bool understood =
        load_big_endian<int16_t>(frame.data() + 2) <= wire::find_api(static_cast<int16_t>(api))->valid.last;
    version_questions_left_ = understood ? 0 : version_questions_left_ - 1;
    return true;
  }

  bool step_takes_time() const override { return exchange_ && mechanism_->acceptor.takes_time; }

  Step step(BytesView frame) override {
    // An unauthenticated client's frame is not even read then; this is for re-authentication.
    if (exchange_ && frame.size() > offer_->max_frame_bytes) {
      return {.refusal = fmt::format("a frame of {} bytes in its login; sasl.server.max.receive.size is {}",
                                     frame.size(), offer_->max_frame_bytes)};
    }
    auto taken = exchange_ && bare_ ? take_bare(frame) : take_request(frame);
    return taken ? std::move(*taken) : Step{.refusal = taken.error().message};
  }

 private:
  // Once a second: a login costs more than any quota counts.
  bool may_log_in_again(MonotonicTime now) const { return ends_ != MonotonicTime::never() && now >= again_from_; }

  Result<Step> take_request(BytesView frame) {
    wire::Reader reader(frame);
    const auto start = wire::read_request_header(reader);
    if (!start) return fail(login_failed, "what it sent is no request, and no SASL handshake");
    if (exchange_) {
      if (start->api->key == ApiKey::SASL_AUTHENTICATE) return authenticate(*start, reader);
      return Step{illegal_state_response(*start),
                  fmt::format("The client sent {} before its SASL login had finished", start->api->name)};
    }
    if (start->api->key == ApiKey::SASL_HANDSHAKE && (!first_mechanism_ || may_log_in_again(clock_.monotonic())))
      return shake_hands(*start, reader);
    if (first_mechanism_)
      return Step{
          .refusal = fmt::format("the login of {} has expired, and was not renewed", words::printable(principal_)),
          .expired = true};
    return fail(login_failed, "The client sent {} before a SASL handshake; the client's security protocol does not fit",
                start->api->name);
  }

  Result<Step> shake_hands(const wire::RequestStart& start, wire::Reader& reader) {
    TRY(const auto request, wire::decode_as<wire::SaslHandshakeRequest>(start.version, reader));
    mechanism_ = nullptr;
    offer_ = source_();
    wire::SaslHandshakeResponse response;
    for (const auto& mechanism : offer_->mechanisms) response.mechanisms.push_back(mechanism.name);
    const auto found = std::ranges::find(offer_->mechanisms, request.mechanism, &Offer::Mechanism::name);
    if (found == offer_->mechanisms.end()) {
      response.error_code = static_cast<int16_t>(ErrorCode::UNSUPPORTED_SASL_MECHANISM);
      return Step{response_frame(start, response),
                  fmt::format("the SASL mechanism {} is not among sasl.enabled.mechanisms",
                              words::printable(request.mechanism, 20))};
    }
    if (first_mechanism_) again_from_ = clock_.monotonic() + std::chrono::seconds(1);
    mechanism_ = &*found;
    exchange_ = mechanism_->acceptor.begin();
    bare_ = start.version == 0;
    return Step{response_frame(start, response)};
  }

  Result<Step> authenticate(const wire::RequestStart& start, wire::Reader& reader) {
    TRY(const auto request, wire::decode_as<wire::SaslAuthenticateRequest>(start.version, reader));
    wire::SaslAuthenticateResponse response;
    Step step;
    if (const auto challenge = advance(request.auth_bytes, step)) {
      response.auth_bytes = to_bytes(*challenge);
      if (step.identity) response.session_lifetime_ms = lifetime_.count();
    } else {
      step.refusal = challenge.error().message;
      response.error_code = static_cast<int16_t>(login_failed);
      response.error_message =
          !exchange_->told.empty()
              ? exchange_->told
              : fmt::format(
                    "Authentication failed during {}authentication due to invalid credentials with SASL mechanism {}",
                    first_mechanism_ ? "re-" : "", mechanism_->name);
    }
    step.response = response_frame(start, response);
    return step;
  }

  Result<Step> take_bare(BytesView frame) {
    Step step;
    TRY(const auto challenge, advance(frame, step));
    if (step.identity && mechanism_->name == "GSSAPI") return step;  // its last word is the client's
    step.response = to_bytes(std::string(sizeof(int32_t), '\0') + challenge);
    store_big_endian(step.response.data(), static_cast<int32_t>(challenge.size()));
    return step;
  }

  Result<std::string> advance(BytesView message, Step& step) {
    const auto refuse = [&](std::string why) { return unexpected({login_failed, exchange_->told = std::move(why)}); };
    if (first_mechanism_ && *first_mechanism_ != mechanism_->name) {
      return refuse(fmt::format(
          "SASL mechanism '{}' requested by client is not supported for re-authentication of mechanism '{}'",
          mechanism_->name, *first_mechanism_));
    }
    auto challenge = exchange_->step(as_text(message), clock_.wall());
    if (!challenge)
      return fail(login_failed, "Failed authentication with {}: {}", mechanism_->name, challenge.error().message);
    const auto identity = exchange_->identity;
    if (!identity) return challenge;
    if (first_mechanism_ && identity->principal != principal_) {
      return refuse(
          fmt::format("The connection is logged in as {}, so it cannot re-authenticate as {}. Open a new connection",
                      words::printable(principal_), words::printable(identity->principal)));
    }
    step.identity = identity;
    log_in(*identity);
    return challenge;
  }

  void log_in(const io::Identity& identity) {
    lifetime_ = mechanism_->lifetime;
    if (identity.expires) {
      // Clients count it in nanoseconds.
      const auto max_lifetime = lifetime_.count() > 0 ? lifetime_ : std::chrono::years(100);
      lifetime_ = std::clamp(std::chrono::milliseconds(identity.expires->milliseconds - clock_.wall().milliseconds), {},
                             max_lifetime);
    }
    ends_ = identity.expires || lifetime_.count() > 0 ? clock_.monotonic() + lifetime_ : MonotonicTime::never();
    principal_ = identity.principal;
    first_mechanism_ = mechanism_->name;
    exchange_.reset();
  }

  OfferSource source_;
  std::shared_ptr<const Offer> offer_;
  const io::Clock& clock_;
  int version_questions_left_ = 3;
  const Offer::Mechanism* mechanism_ = nullptr;
  std::unique_ptr<Exchange> exchange_;  // while exchanging
  bool bare_ = false;
  // Once it has logged in.
  std::optional<std::string> first_mechanism_;
  std::string principal_;
  std::chrono::milliseconds lifetime_{};
  MonotonicTime ends_, again_from_;
};

}  // namespace

Result<std::shared_ptr<const Offer>> offer_of(const config::SecuritySettings& settings, const Users& users,
                                              const io::Clock& clock) {
  auto offer = std::make_shared<Offer>();
  offer->max_frame_bytes = static_cast<size_t>(settings.integer("sasl.server.max.receive.size"));
  const auto names = settings.list("sasl.enabled.mechanisms");
  for (const std::string& name : names) {
    // GSSAPI is the default, which people add theirs to. Apache Kafka starts then, and serves the others.
    if (name == "GSSAPI" && names.size() > 1) {
      TRY(const auto module, login_module(settings.of_mechanism(name), name));
      offer->lacks_kerberos = module.name.empty();
      if (offer->lacks_kerberos) continue;
    }
    TRY(auto acceptor, acceptor_of(name, settings, users, clock));
    offer->mechanisms.push_back(
        {name, std::move(acceptor), settings.of_mechanism(name).milliseconds("connections.max.reauth.ms")});
  }
  if (offer->mechanisms.empty())
    return settings.refuse("sasl.enabled.mechanisms",
                           "The listener has no SASL mechanism. Set sasl.enabled.mechanisms");
  return offer;
}

std::unique_ptr<io::Authenticator> make_session(std::shared_ptr<const Offer> offer, const io::Clock& clock) {
  return make_session([offer = std::move(offer)] { return offer; }, clock);
}

std::unique_ptr<io::Authenticator> make_session(OfferSource source, const io::Clock& clock) {
  return std::make_unique<Session>(std::move(source), clock);
}

}  // namespace castellan::sasl
