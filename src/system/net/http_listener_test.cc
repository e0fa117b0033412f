// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/http_listener.h"

#include <future>
#include <thread>

#include "system/net/raw_client.h"

namespace castellan::net {
namespace http_listener_test {

class HttpListenerTest : public ::testing::Test {
 protected:
  void open(HttpOptions options = {}) {
    options.host = "127.0.0.1";
    auto opened = HttpListener::open(reactor_, options, [this](const HttpRequest& request, HttpListener::Answer answer) {
      const std::string& path = request.path;
      if (path == "/later") return reactor_.post([answer] { answer({.body = "later\n"}); });
      if (path == "/never") return;
      if (path == "/echo") return answer({.body = request.body + "\n"});
      if (path == "/target") return answer({.body = request.host + " " + request.query + "\n"});
      if (path == "/shared") return answer({.shared_body = large_});
      if (path == "/large") return answer({.body = *large_});
      answer({.status = path == "/ok" ? 200 : 404, .body = path + "\n"});
    });
    ASSERT_TRUE(opened) << opened.error().message;
    listener_ = std::move(*opened);
    listener_->start();
    thread_ = std::thread([this] { reactor_.run(); });
  }
  void TearDown() override {
    if (!thread_.joinable()) return;
    std::promise<void> closed;
    reactor_.post([&] {
      listener_->close();
      closed.set_value();
    });
    closed.get_future().wait();
    reactor_.stop();
    thread_.join();
  }
  // Everything until the other side ends the connection.
  static std::string rest(RawClient& client) {
    std::string text;
    for (Bytes one = client.receive(1); !one.empty(); one = client.receive(1)) text += static_cast<char>(one[0]);
    return text;
  }
  std::string ask(const std::string& request) {
    RawClient client(listener_->port());
    client.send(as_bytes(request));
    return rest(client);
  }

  // Starts a large response, and leaves most of it unread.
  std::unique_ptr<RawClient> stall(const std::string& path) {
    auto client = std::make_unique<RawClient>(listener_->port());
    client->set_receive_buffer(128 << 10);
    client->send(as_bytes("GET " + path + " HTTP/1.0\r\n\r\n"));
    EXPECT_EQ(client->receive(1).size(), 1u);
    return client;
  }
  bool gets_large_body(RawClient& client) const { return client.receive(large_->size()).size() == large_->size(); }

  const std::shared_ptr<const std::string> large_ = std::make_shared<const std::string>(16 << 20, 'x');  // more than sockets buffer
  Reactor reactor_;
  std::unique_ptr<HttpListener> listener_;
  std::thread thread_;
};

#define EXPECT_HAS(text, part) EXPECT_NE((text).find(part), std::string::npos) << (text)

TEST_F(HttpListenerTest, AGetIsAnsweredWithStatusTypeAndBody) {
  open();
  const auto text = ask("GET /ok?x=1 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_TRUE(text.starts_with("HTTP/1.1 200 OK\r\n")) << text;
  EXPECT_HAS(text, "Content-Type: text/plain; charset=utf-8\r\n");
  EXPECT_HAS(text, "Content-Length: 4\r\n");
  EXPECT_TRUE(text.ends_with("\r\n\r\n/ok\n")) << text;
  EXPECT_HAS(ask("GET /no HTTP/1.0\r\n\r\n"), " 404 Not Found\r\n");
}

TEST_F(HttpListenerTest, AHeadHasTheLengthAndNoBody) {
  open();
  const auto text = ask("HEAD /ok HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  EXPECT_HAS(text, "Content-Length: 4\r\n");
  EXPECT_TRUE(text.ends_with("\r\n\r\n")) << text;
}

TEST_F(HttpListenerTest, AConnectionIsKeptForTheNextRequestAndAnAnswerMayComeLater) {
  open();
  RawClient client(listener_->port());
  client.send(as_bytes("GET /later HTTP/1.1\r\nHost: a\r\n\r\nGET /ok HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"));
  const auto text = rest(client);
  EXPECT_LT(text.find("later\n"), text.find("/ok\n")) << text;
}

TEST_F(HttpListenerTest, WhatIsNotAPlainGetIsRefusedInWords) {
  open();
  EXPECT_HAS(ask("PUT /ok HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n"), " 405 ");
  EXPECT_HAS(ask("GET /ok HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n123456789"), " 413 ");
  EXPECT_HAS(ask("\x16\x03\x01\x02 a TLS hello\r\n\r\n"), " 400 ");
  EXPECT_HAS(ask("GET /" + std::string(40'000, 'a') + " HTTP/1.1\r\n\r\n"), " 431 ");
}

TEST_F(HttpListenerTest, APostHasASmallBody) {
  open();
  EXPECT_TRUE(ask("POST /echo HTTP/1.0\r\nContent-Length: 3\r\n\r\na=b").ends_with("\r\n\r\na=b\n"));
  EXPECT_HAS(ask("POST /echo HTTP/1.0\r\nContent-Length: 9000\r\n\r\n"), " 413 ");
  EXPECT_HAS(ask("POST /echo HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;" + std::string(100'000, 'a')), " 413 ");
}

TEST_F(HttpListenerTest, BeyondTheLimitOfUnsentBytesTheSlowestReaderIsClosed) {
  open({.max_unsent_bytes = 40 << 20});
  const auto first = stall("/large"), second = stall("/large");
  const size_t half = large_->size() / 2;
  ASSERT_EQ(second->receive(half).size(), half);  // The socket of the first one has filled meanwhile.
  const auto third = stall("/large");
  EXPECT_TRUE(gets_large_body(*third));
  EXPECT_EQ(second->receive(half).size(), half);
  EXPECT_FALSE(gets_large_body(*first));
}

TEST_F(HttpListenerTest, ASharedBodyCountsOnce) {
  open({.max_unsent_bytes = 1});
  const auto first = stall("/shared"), second = stall("/shared");
  EXPECT_HAS(ask("GET /ok HTTP/1.0\r\n\r\n"), " 200 ");
  EXPECT_TRUE(gets_large_body(*first));
  EXPECT_TRUE(gets_large_body(*second));
}

TEST_F(HttpListenerTest, AConnectionThatWaitsTooLongIsClosed) {
  open({.patience = std::chrono::milliseconds(20)});
  RawClient silent(listener_->port());
  EXPECT_TRUE(silent.closed_by_peer());
  EXPECT_EQ(ask("GET /never HTTP/1.1\r\nHost: a\r\n\r\n"), "");
}

TEST_F(HttpListenerTest, ANewConnectionAboveTheLimitClosesTheOneWithTheOldestRequest) {
  open({.max_connections = 2});
  RawClient first(listener_->port()), second(listener_->port());
  for (RawClient* client : {&second, &first}) {
    client->send(as_bytes("GET /ok HTTP/1.1\r\nHost: a\r\n\r\n"));
    ASSERT_EQ(client->receive(8).size(), 8u);
  }
  // It stays open, because a connection that has ended before the check of the limit does not count.
  RawClient third(listener_->port());
  third.send(as_bytes("GET /ok HTTP/1.0\r\n\r\n"));
  EXPECT_HAS(rest(third), " 200 ");
  rest(second);  // ends when the connection is closed
  first.send(as_bytes("GET /again HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"));
  EXPECT_HAS(rest(first), "/again\n");
}

TEST_F(HttpListenerTest, APortInUseIsNamed) {
  open();
  auto second = HttpListener::open(reactor_, {.host = "127.0.0.1", .port = listener_->port()}, nullptr);
  ASSERT_FALSE(second);
  EXPECT_HAS(second.error().message, std::to_string(listener_->port()));
  EXPECT_HAS(second.error().message, "in use");
}

TEST_F(HttpListenerTest, options_gets_the_status_of_a_get_without_its_body) {
  open();
  for (const auto& [path, status] : {std::pair("/ok", " 200 "), {"/shared", " 200 "}, {"/none", " 404 "}}) {
    const std::string response = ask(fmt::format("OPTIONS {} HTTP/1.0\r\n\r\n", path));
    EXPECT_HAS(response, status);
    EXPECT_HAS(response, "Content-Length: 0\r\n");
    EXPECT_TRUE(response.ends_with("\r\n\r\n"));
  }
}

TEST_F(HttpListenerTest, a_whole_url_names_the_path_and_the_host) {
  open();
  EXPECT_HAS(ask("GET HTTP://a:1/target?u=http://b/ HTTP/1.0\r\nHost: c\r\n\r\n"), "\r\n\r\na:1 u=http://b/\n");
  EXPECT_HAS(ask("GET /target?u=http://b/ HTTP/1.0\r\nHost: c\r\n\r\n"), "\r\n\r\nc u=http://b/\n");
  EXPECT_HAS(ask("GET https://a HTTP/1.0\r\n\r\n"), "\r\n\r\n/\n");
}

TEST_F(HttpListenerTest, a_client_of_version_1_0_is_told_that_its_connection_is_kept) {
  open();
  const std::string responses = ask("GET /ok HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /ok HTTP/1.0\r\n\r\n");
  EXPECT_HAS(responses, "Connection: keep-alive\r\n\r\n/ok\nHTTP/1.1 200");
}

}  // namespace http_listener_test
}  // namespace castellan::net
