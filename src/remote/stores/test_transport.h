// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A transport without a thread or a network. A test's function responds, and time passes only inside run().

#pragma once

#include <deque>
#include <future>

#include "remote/stores/environment.h"
#include "remote/stores/http/transport.h"

namespace castellan::stores {

inline HttpResponse respond(int status, std::string_view body = {}, Headers headers = {}) {
  return {status, std::move(headers), to_bytes(body)};
}

inline HttpResponse s3_error(int status, std::string_view code, Headers headers = {}) {
  return respond(status, fmt::format("<Error><Code>{}</Code><Message>why</Message></Error>", code), std::move(headers));
}

inline Environment environment_of(std::map<std::string, std::string> variables) {
  return [variables = std::move(variables)](const std::string& name) {
    return variables.contains(name) ? variables.at(name) : "";
  };
}

class TestTransport final : public Transport {
 public:
  // If it returns nothing, the request goes to `held`.
  using Reply = std::optional<Result<HttpResponse>>;
  std::function<Reply(const HttpRequest&)> server;
  std::vector<HttpRequest> requests;
  std::vector<io::Done<HttpResponse>> held;
  Duration elapsed{};

  void run() {
    while (!tasks_.empty()) {
      auto task = tasks_.extract(tasks_.begin());
      elapsed = std::max(elapsed, task.key());
      task.mapped()();
    }
  }

  // It runs an operation, and returns what its callback got.
  template <class T, class Start>
  Result<T> result_of(Start start) {
    auto result = std::make_shared<Result<T>>(fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the callback has not run"));
    start([result](Result<T> value) { *result = std::move(value); });
    run();
    return *result;
  }

  // "PUT /bucket/key?query" for each request.
  std::vector<std::string> lines() const {
    std::vector<std::string> all;
    all.reserve(requests.size());
    for (const auto& request : requests) all.push_back(request.method + " " + request.url.target);
    return all;
  }

  void post(std::function<void()> task) override { after({}, std::move(task)); }
  void after(Duration pause, std::function<void()> task) override {
    if (!is_stopped_) tasks_.emplace(elapsed + pause, std::move(task));
  }
  void send(HttpRequest request, io::Done<HttpResponse> done) override {
    requests.push_back(request);
    if (Reply reply = server(request)) post([done, reply] { done(*reply); });
    else held.push_back(std::move(done));
  }
  // It starts at 2013-05-24T00:00:00Z.
  Now now() const override { return {{1 + elapsed.count()}, {1'369'353'600'000 + elapsed.count() / 1'000'000}}; }
  void stop() override {
    is_stopped_ = true;
    tasks_.clear();
    held.clear();
  }

 private:
  std::multimap<Duration, std::function<void()>> tasks_;
  bool is_stopped_ = false;
};

// It starts an operation whose callback runs on another thread.
template <class T, class Start>
std::future<Result<T>> future_of(Start start) {
  auto promise = std::make_shared<std::promise<Result<T>>>();
  auto future = promise->get_future();
  start([promise](Result<T> value) { promise->set_value(std::move(value)); });
  return future;
}

template <class T>
Result<T> await(std::future<Result<T>> future) {
  if (future.wait_for(std::chrono::minutes(1)) == std::future_status::ready) return future.get();
  return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "the callback has not run");
}

}  // namespace castellan::stores

#define EXPECT_ERROR(result, expected_code, part)                                   \
  do {                                                                              \
    const auto outcome = (result);                                                  \
    ASSERT_FALSE(outcome);                                                          \
    EXPECT_EQ(outcome.error().code, ErrorCode::expected_code);                      \
    EXPECT_TRUE(outcome.error().message.contains(part)) << outcome.error().message; \
  } while (false)
