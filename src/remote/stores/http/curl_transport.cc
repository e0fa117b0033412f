// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/http/curl_transport.h"

#include <condition_variable>
#include <mutex>

#include "auth/http/transfer.h"
#include "remote/stores/http/store_proxy.h"
#include "remote/stores/store_thread.h"
#include "system/io/posix/posix_file_system.h"

namespace castellan::stores {
namespace {

http::Request to_http_request(HttpRequest request) {
  return {.method = std::move(request.method),
          .url = request.url.text(),
          .host = request.url.host,
          .headers = std::move(request.headers),
          .body = std::move(request.body),
          .max_response_bytes = request.max_response_bytes,
          .timeout = request.timeout,
          .stall_timeout = request.stall_timeout,
          .checks_certificate = request.checks_certificate,
          .keeps_dot_segments = true};
}

// No failure of a request says anything about the object.
template <class T>
Result<T> with_storage_error(Result<T> result) {
  if (!result) result.error().code = ErrorCode::KAFKA_STORAGE_ERROR;
  return result;
}

class CurlTransport final : public Transport {
 public:
  explicit CurlTransport(tls::ContextPtr trust) : trust_(std::move(trust)) {}
  ~CurlTransport() override { stop(); }

  void post(std::function<void()> task) override {
    const std::lock_guard lock(mutex_);
    if (is_stopped_) return;
    tasks_.push_back(std::move(task));
    if (!thread_.joinable()) thread_ = start_store_thread("remote", [this] { run(); });
    wake();
  }

  void after(Duration pause, std::function<void()> task) override {
    timers_.emplace(clock_->monotonic() + pause, std::move(task));
  }

  void send(HttpRequest request, io::Done<HttpResponse> done) override {
    if (auto started = start(std::move(request), done); !started)
      post([done = std::move(done), error = std::move(started.error())] { done(unexpected(error)); });
  }

  Now now() const override { return clock_->now(); }

  void stop() override {
    const std::lock_guard one_at_a_time(stopping_);
    std::unique_lock lock(mutex_);
    is_stopped_ = true;
    wake();
    // The destructor of a task may post, so it runs without the lock.
    const auto dropped = std::exchange(tasks_, {});
    lock.unlock();
    if (thread_.joinable()) thread_.join();
  }

 private:
  struct Running {
    std::unique_ptr<http::Transfer> transfer;
    io::Done<HttpResponse> done;
  };

  // The caller holds the lock.
  void wake() {
    if (std::exchange(is_polling_, false)) curl_.multi_wakeup(multi_);
    has_work_.notify_one();
  }

  // It takes `done` only if it succeeds.
  Result<void> start(HttpRequest request, io::Done<HttpResponse>& done) {
    if (!multi_) {
      TRY(curl_, http::loaded_curl());
      multi_ = curl_.multi_init();
      if (!multi_) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "libcurl does not start");
      constexpr long max_kept_connections = 64;
      curl_.multi_set(multi_, CURLMOPT_MAXCONNECTS, max_kept_connections);
    }
    auto& peer = peers_.try_emplace(request.url.host, http::CurlPeer{trust_, request.url.host}).first->second;
    TRY(const std::string proxy, request.may_use_proxy ? store_proxy(request.url) : Result<std::string>());
    auto transfer = std::make_unique<http::Transfer>(curl_, peer, to_http_request(std::move(request)));
    TRY(CURL* const handle, with_storage_error(transfer->prepare(proxy)));
    if (curl_.multi_add(multi_, handle) != CURLM_OK)
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "libcurl cannot begin a request");
    running_[handle] = {std::move(transfer), std::move(done)};
    return {};
  }

  void run() {
    while (auto tasks = wait()) {
      for (auto& task : *tasks) std::exchange(task, nullptr)();
      while (!timers_.empty() && timers_.begin()->first <= clock_->monotonic())
        timers_.extract(timers_.begin()).mapped()();
      if (!running_.empty()) transfer();
    }
    for (const auto& [handle, running] : running_) curl_.multi_remove(multi_, handle);
    running_.clear();
    timers_.clear();
    if (multi_) curl_.multi_cleanup(multi_);
  }

  // It waits for a task, a timer or a socket. It returns nothing after stop().
  std::optional<std::vector<std::function<void()>>> wait() {
    // libcurl cannot be woken if it started without free descriptors, so a poll is short.
    Duration pause = running_.empty() ? Duration(std::chrono::hours(1)) : std::chrono::milliseconds(250);
    if (!timers_.empty()) pause = std::clamp(timers_.begin()->first - clock_->monotonic(), Duration::zero(), pause);
    std::unique_lock lock(mutex_);
    if (running_.empty()) {
      has_work_.wait_for(lock, pause, [this] { return is_stopped_ || !tasks_.empty(); });
    } else if (!is_stopped_ && tasks_.empty()) {
      is_polling_ = true;
      lock.unlock();
      const auto milliseconds = static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(pause).count());
      curl_.multi_poll(multi_, nullptr, 0, milliseconds, nullptr);
      lock.lock();
      is_polling_ = false;
    }
    if (is_stopped_) return std::nullopt;
    return std::exchange(tasks_, {});
  }

  void transfer() {
    int count = 0;
    curl_.multi_perform(multi_, &count);
    while (const CURLMsg* message = curl_.multi_read(multi_, &count)) {
      if (message->msg != CURLMSG_DONE) continue;
      const CURLcode code = message->data.result;
      auto ended = running_.extract(message->easy_handle);
      curl_.multi_remove(multi_, ended.key());
      auto response = std::exchange(ended.mapped().transfer, nullptr)->finish(code);
      ended.mapped().done(with_storage_error(std::move(response)));
    }
  }

  const tls::ContextPtr trust_;
  const std::unique_ptr<io::Clock> clock_ = io::make_system_clock();

  std::mutex stopping_;
  std::mutex mutex_;  // It guards the next five.
  std::condition_variable has_work_;
  std::vector<std::function<void()>> tasks_;
  bool is_polling_ = false;
  bool is_stopped_ = false;
  std::thread thread_;

  // These belong to the thread. Others read the first two only while it polls.
  http::Curl curl_{};
  CURLM* multi_ = nullptr;
  std::map<std::string, http::CurlPeer> peers_;
  std::map<CURL*, Running> running_;
  std::multimap<MonotonicTime, std::function<void()>> timers_;
};

}  // namespace

std::unique_ptr<Transport> make_curl_transport(tls::ContextPtr trust) {
  return std::make_unique<CurlTransport>(std::move(trust));
}

}  // namespace castellan::stores
