// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/s3/client.h"

#include <algorithm>

#include "auth/http/percent_encoding.h"
#include "common/base/backoff.h"
#include "common/base/parse_number.h"
#include "common/logging/logger.h"

namespace castellan::stores {
namespace {

using namespace std::chrono_literals;

constexpr Duration first_backoff = 100ms, first_throttled_backoff = 1s;
// Without s3.api.call.timeout, no attempt starts later than this. One that makes progress may take longer.
constexpr Duration default_call_timeout = 2min;
// S3 sends only a little white space while it joins the parts of an upload.
constexpr Duration completion_stall_timeout = 5min;

bool is_one_of(std::string_view code, std::initializer_list<std::string_view> codes) {
  return std::ranges::contains(codes, code);
}

// A status of success alone proves nothing. The body of a GET is an object, which may have any bytes.
bool confirms_success(const S3Request& request, const HttpResponse& response) {
  if (!request.result.empty()) return has_root(response, request.result);
  return !is_html_page(response) && (request.method == "GET" || !has_root(response, "Error"));
}

}  // namespace

struct S3Client::Call {
  S3Request request;
  std::function<void(S3Reply)> done;
  MonotonicTime deadline;
  int attempts = 0;
};

S3Client::S3Client(std::unique_ptr<Transport> transport, S3Settings settings, CredentialSource source, uint64_t seed)
    : transport_(std::move(transport)),
      settings_(std::move(settings)),
      credentials_(*transport_, std::move(source)),
      random_(seed) {}

void S3Client::stop() {
  std::call_once(stopped_, [this] {
    transport_->stop();
    credentials_.stop();
    reads_.waiting.clear();
    writes_.waiting.clear();
  });
}

std::unexpected<Error> S3Client::failure(std::string_view action, std::string_view key, const Refusal& refusal) const {
  const bool is_absent = refusal.status == 404 && refusal.code == "NoSuchKey";
  // objects::is_denied tests this cause. A refusal of the credential service has no code, and is an outage.
  const Cause cause = refusal.code == "AccessDenied" ? Cause::locked : Cause::unspecified;
  return fail(is_absent ? ErrorCode::RESOURCE_NOT_FOUND : ErrorCode::KAFKA_STORAGE_ERROR, cause,
              "cannot {} s3://{}/{} at {}: {}", action, settings_.bucket, key, settings_.bucket_url.authority,
              refusal.text);
}

void S3Client::call(S3Request request, std::function<void(S3Reply)> done) {
  const MonotonicTime deadline = transport_->now().monotonic + settings_.call_timeout.value_or(default_call_timeout);
  enqueue(std::make_shared<Call>(Call{std::move(request), std::move(done), deadline}));
}

S3Client::Lane& S3Client::lane_of(const Call& call) {
  return call.request.method == "GET" || call.request.method == "HEAD" ? reads_ : writes_;
}

void S3Client::enqueue(const CallPtr& call) {
  Lane& lane = lane_of(*call);
  lane.waiting.push_back(call);
  start_waiting(lane);
}

void S3Client::start_waiting(Lane& lane) {
  while (lane.free > 0 && !lane.waiting.empty()) {
    const CallPtr call = std::move(lane.waiting.front());
    lane.waiting.pop_front();
    --lane.free;
    ++call->attempts;
    credentials_.get([this, call](const Result<Credentials>& credentials) {
      if (credentials && transport_->now().monotonic < call->deadline) return send(call, *credentials);
      Refusal refusal{.text = credentials ? "the request has timed out behind others" : credentials.error().message};
      // Without the post, a long queue would end by recursion.
      post([this, call, refusal] { end_attempt(call, std::unexpected(refusal), backoff(*call, first_backoff)); });
    });
  }
}

void S3Client::send(const CallPtr& call, const Credentials& credentials) {
  const S3Request& wanted = call->request;
  const Now now = transport_->now();
  HttpRequest request{.method = wanted.method,
                      .url = settings_.bucket_url,
                      .headers = wanted.headers,
                      .body = wanted.body,
                      .max_response_bytes = wanted.max_response_bytes,
                      .timeout = settings_.attempt_timeout.value_or(Duration::zero()),
                      .checks_certificate = settings_.checks_certificate};
  std::string& target = request.url.target;
  if (!wanted.key.empty() || target.empty()) target += "/" + http::percent_encoded(wanted.key, "/");
  target += query_text(wanted.query);
  if (wanted.method == "PUT" || wanted.method == "POST")
    request.headers.try_emplace("content-type", "application/octet-stream");
  if (wanted.method == "POST" && wanted.body) request.stall_timeout = completion_stall_timeout;
  if (settings_.call_timeout) {
    const Duration left = std::max<Duration>(call->deadline - now.monotonic, 1ms);
    request.timeout = std::min(left, settings_.attempt_timeout.value_or(left));
  }
  sign(request, credentials, settings_.region, now.wall + clock_offset_);
  transport_->send(std::move(request), [this, call, credentials](Result<HttpResponse> response) {
    on_response(call, credentials, std::move(response));
  });
}

void S3Client::on_response(const CallPtr& call, const Credentials& credentials, Result<HttpResponse> response) {
  if (!response)
    return end_attempt(call, std::unexpected(Refusal{.text = response.error().message}), backoff(*call, first_backoff));
  const std::string_view result = call->request.result;
  const bool has_good_status = response->status / 100 == 2;
  if (has_good_status && confirms_success(call->request, *response))
    return end_attempt(call, std::move(*response), std::nullopt);
  Refusal refusal = refusal_of(*response, credentials);
  if (has_good_status && refusal.code.empty())
    refusal.text += fmt::format(", but the response is not a {}", result.empty() ? "result of S3" : result);
  const auto pause = diagnose(*call, credentials, *response, refusal);
  end_attempt(call, std::unexpected(std::move(refusal)), pause);
}

std::optional<Duration> S3Client::diagnose(const Call& call, const Credentials& credentials,
                                           const HttpResponse& response, const Refusal& refusal) {
  const int status = refusal.status;
  if (status == 429 || is_one_of(refusal.code, {"SlowDown", "Throttling", "RequestLimitExceeded", "TooManyRequests"})) {
    const std::chrono::seconds asked(parse_number<uint16_t>(response.header("retry-after")).value_or(0));
    return std::max<Duration>(backoff(call, first_throttled_backoff), std::min(asked, 20s));
  }
  if (const auto theirs = parse_http_time(response.header("date")); theirs && (status == 400 || status == 403)) {
    // S3 allows 15 minutes, and other stores less.
    const std::chrono::milliseconds offset(theirs->milliseconds - transport_->now().wall.milliseconds);
    if (std::chrono::abs(offset - clock_offset_) > 4min) {
      logging::server.warn("the object store's clock is {} s ahead of this machine's. Requests now use its time",
                           offset.count() / 1000);
      clock_offset_ = offset;
      return Duration::zero();
    }
  }
  if (is_one_of(refusal.code, {"ExpiredToken", "InvalidToken", "TokenRefreshRequired", "InvalidAccessKeyId"})) {
    credentials_.refused(credentials);
    return call.attempts == 1 ? std::optional(Duration::zero()) : std::nullopt;
  }
  const bool is_transient =
      status / 100 == 2 || status == 408 || (status >= 500 && status != 501) ||
      is_one_of(refusal.code, {"RequestTimeout", "RequestTimeTooSkewed", "OperationAborted", "IncompleteBody",
                               "BadDigest", "XAmzContentChecksumMismatch", "XAmzContentSHA256Mismatch"});
  return is_transient ? std::optional(backoff(call, first_backoff)) : std::nullopt;
}

Duration S3Client::backoff(const Call& call, Duration first) {
  const Duration longest = exponential_backoff(call.attempts - 1, first, Duration::max());
  return Duration(random_.between(longest.count() / 2, longest.count()));
}

void S3Client::end_attempt(const CallPtr& call, S3Reply reply, std::optional<Duration> pause) {
  Lane& lane = lane_of(*call);
  ++lane.free;
  start_waiting(lane);
  const bool has_attempts = call->attempts < max_attempts && !call->request.is_probe;
  if (pause && has_attempts && transport_->now().monotonic + *pause < call->deadline)
    return transport_->after(*pause, [this, call] { enqueue(call); });
  call->request.body.reset();
  call->done(std::move(reply));
}

}  // namespace castellan::stores
