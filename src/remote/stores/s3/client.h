// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Sends the requests of one bucket. It signs them, bounds how many are in flight, and repeats those that may succeed
// later. A call ends after four attempts or at its deadline.
//
// post() and stop(): any thread. The rest runs on the transport's thread. A callback may run inside the call.

#pragma once

#include <deque>
#include <mutex>

#include "common/base/prng.h"
#include "remote/stores/credentials/credential_cache.h"
#include "remote/stores/s3/responses.h"
#include "remote/stores/s3/settings.h"

namespace castellan::stores {

struct S3Request {
  std::string method;
  std::string key;  // It is empty in a request for the bucket.
  Query query;
  Headers headers;
  std::shared_ptr<const Bytes> body;
  uint64_t max_response_bytes = HttpRequest().max_response_bytes;
  std::string_view result;  // If it is set, a response succeeds only with a document of this name.
  bool is_probe = false;    // A probe has one attempt.
};

using S3Reply = std::expected<HttpResponse, Refusal>;

class S3Client {
 public:
  static constexpr int max_attempts = 4;
  // Reads and writes have separate bounds, so that uploads which hang do not delay consumers.
  static constexpr size_t max_reads = 64, max_writes = 32;

  S3Client(std::unique_ptr<Transport> transport, S3Settings settings, CredentialSource source, uint64_t seed);
  ~S3Client() { stop(); }

  const S3Settings& settings() const { return settings_; }
  void post(std::function<void()> task) { transport_->post(std::move(task)); }
  void call(S3Request request, std::function<void(S3Reply)> done);
  void stop();

  // Only the code NoSuchKey becomes RESOURCE_NOT_FOUND. A missing bucket or a proxy sends the status 404 too.
  std::unexpected<Error> failure(std::string_view action, std::string_view key, const Refusal& refusal) const;
  std::unexpected<Error> failure(std::string_view action, std::string_view key, const Error& error) const {
    return failure(action, key, Refusal{.text = error.message});
  }

 private:
  struct Call;
  using CallPtr = std::shared_ptr<Call>;
  struct Lane {
    size_t free;
    std::deque<CallPtr> waiting;
  };

  Lane& lane_of(const Call& call);
  void enqueue(const CallPtr& call);
  void start_waiting(Lane& lane);
  void send(const CallPtr& call, const Credentials& credentials);
  void on_response(const CallPtr& call, const Credentials& credentials, Result<HttpResponse> response);
  // It returns the pause before the next attempt, or nothing if no other attempt can help.
  std::optional<Duration> diagnose(const Call& call, const Credentials& credentials, const HttpResponse& response,
                                   const Refusal& refusal);
  void end_attempt(const CallPtr& call, S3Reply reply, std::optional<Duration> pause);
  Duration backoff(const Call& call, Duration first);

  std::unique_ptr<Transport> transport_;
  const S3Settings settings_;
  CredentialCache credentials_;
  Prng random_;
  std::chrono::milliseconds clock_offset_{};  // It is the store's time minus ours.
  Lane reads_{max_reads}, writes_{max_writes};
  std::once_flag stopped_;
};

}  // namespace castellan::stores
