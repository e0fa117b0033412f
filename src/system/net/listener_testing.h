// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A listener on a thread of its own, whose sink answers as the test says.

#pragma once

#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "system/net/listener.h"
#include "system/net/raw_client.h"

namespace castellan::net {

using Client = RawClient;

// ApiVersions v0: a header of version 1 and no body.
inline Bytes frame(int32_t correlation, BytesView body = {}) {
  Bytes bytes(4 + 2 + 2 + 4 + 2 + body.size());
  store_big_endian(bytes.data(), static_cast<int32_t>(bytes.size() - 4));
  store_big_endian<int16_t>(bytes.data() + 4, 18);
  store_big_endian<int16_t>(bytes.data() + 6, 0);
  store_big_endian(bytes.data() + 8, correlation);
  store_big_endian<int16_t>(bytes.data() + 12, -1);
  std::ranges::copy(body, bytes.begin() + 14);
  return bytes;
}

// Answers with the correlation id and what `answer` gives.
class Sink : public RequestSink {
 public:
  std::function<void(Request)> handler = [](Request request) { respond(std::move(request)); };

  static void respond(Request request, size_t size = 0) {
    Bytes bytes(8 + size, 'x');
    store_big_endian(bytes.data(), static_cast<int32_t>(4 + size));
    store_big_endian(bytes.data() + 4, request.start().correlation_id);
    request.respond(wire::OutputChain(std::move(bytes)));
  }
  void on_request(Request request) override { handler(std::move(request)); }
  void on_closed(const ConnectionInfo&) override { ++closed; }
  std::atomic<int> closed{0};
};

class ListenerTest : public testing::Test {
 protected:
  void open(ListenerOptions options = {}) {
    options.name = "PLAINTEXT";
    options.host = "127.0.0.1";
    auto opened = Listener::open(reactor_, options, sink_);
    ASSERT_TRUE(opened) << opened.error().message;
    listener_ = std::move(*opened);
    listener_->start();
    thread_ = std::thread([this] { reactor_.run(); });
  }
  // Runs on the reactor's thread and waits for it.
  void in_loop(std::function<void()> task) {
    std::promise<void> done;
    reactor_.post([&] { task(), done.set_value(); });
    done.get_future().wait();
  }
  void TearDown() override {
    if (!thread_.joinable()) return;
    in_loop([&] { listener_->close(); });
    reactor_.stop();
    thread_.join();
  }

  Reactor reactor_;
  Sink sink_;
  std::unique_ptr<Listener> listener_;
  std::thread thread_;
};

inline int32_t correlation(BytesView response) { return response.size() < 4 ? -1 : load_big_endian<int32_t>(response.data()); }

}  // namespace castellan::net
