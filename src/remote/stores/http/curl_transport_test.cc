// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/http/curl_transport.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "auth/http/send.h"
#include "remote/stores/test_transport.h"

namespace castellan::stores::curl_transport_test {

using namespace std::chrono_literals;

// The test's thread is the server, on a loopback port of its own.
struct CurlHttp : testing::Test {
  void SetUp() override {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    ASSERT_TRUE(::bind(sockets[0], generic, size) == 0 && ::listen(sockets[0], 8) == 0 &&
                ::getsockname(sockets[0], generic, &size) == 0);
    url = *parse_url(fmt::format("http://127.0.0.1:{}/a/../b", ntohs(address.sin_port)));
  }
  void TearDown() override {
    for (const int socket : sockets) ::close(socket);
  }

  std::future<Result<HttpResponse>> send(HttpRequest request = {}) {
    request.url = url;
    return future_of<HttpResponse>([&](const auto& done) { net->post([=, this] { net->send(request, done); }); });
  }
  static bool is_readable(int socket) {
    pollfd wanted{socket, POLLIN};
    return ::poll(&wanted, 1, 60'000) == 1;
  }
  void accept() {
    ASSERT_TRUE(is_readable(sockets[0]));
    sockets.push_back(::accept(sockets[0], nullptr, nullptr));
  }
  // It reads a request up to `end` from the newest connection.
  std::string serve(std::string_view response, std::string_view end = "\r\n\r\n") {
    std::string request;
    char byte = 0;
    while (!request.ends_with(end) && is_readable(sockets.back()) && ::read(sockets.back(), &byte, 1) == 1)
      request += byte;
    ::send(sockets.back(), response.data(), response.size(), MSG_NOSIGNAL);
    return request;
  }

  std::vector<int> sockets{::socket(AF_INET, SOCK_STREAM, 0)};
  Url url;
  std::unique_ptr<Transport> net = make_curl_transport(nullptr);
};

TEST_F(CurlHttp, RequestsShareAConnection) {
  auto put = send({.method = "PUT", .headers = {{"x-a", "b"}}, .body = std::make_shared<Bytes>(to_bytes("body"))});
  accept();
  const std::string request = serve("HTTP/1.1 201 Created\r\nETag:  e \r\nContent-Length: 2\r\n\r\nok", "body");
  EXPECT_TRUE(request.starts_with("PUT /a/../b HTTP/1.1\r\n") && request.contains("x-a: b\r\n")) << request;
  const HttpResponse response = await(std::move(put)).value();
  EXPECT_EQ(response.status, 201);
  EXPECT_EQ(response.header("etag"), "e");
  EXPECT_EQ(as_text(response.body), "ok");

  auto head = send({.method = "HEAD"});
  serve("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n");
  EXPECT_EQ(await(std::move(head)).value().header("content-length"), "9");
}

TEST_F(CurlHttp, RequestThatHangsDelaysNoOtherAndEndsAtStop) {
  auto hanging = send();
  accept();
  auto other = send();
  accept();
  serve("HTTP/1.1 204 No Content\r\n\r\n");
  EXPECT_TRUE(await(std::move(other)));
  net->stop();
  EXPECT_THROW(std::ignore = hanging.get(), std::future_error);
  net->post([] { ADD_FAILURE(); });
}

TEST_F(CurlHttp, SilenceEndsARequest) {
  auto stalled = send({.stall_timeout = 1s});
  EXPECT_ERROR(await(send({.timeout = 20ms})), KAFKA_STORAGE_ERROR, "timed out");
  EXPECT_ERROR(await(std::move(stalled)), KAFKA_STORAGE_ERROR, "too slow");
}

TEST_F(CurlHttp, ResponseThatIsCutOrTooLargeFails) {
  auto cut = send();
  accept();
  serve("HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n123");
  ::shutdown(sockets.back(), SHUT_WR);
  EXPECT_FALSE(await(std::move(cut)));
  auto large = send({.max_response_bytes = 2});
  accept();
  serve("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n123");
  EXPECT_ERROR(await(std::move(large)), KAFKA_STORAGE_ERROR, "more than 2 bytes");
}

TEST_F(CurlHttp, HeadersAreLimitedByTheirSizeAndNotByTheirNumber) {
  const auto exchange = [this](int count) {
    std::string response = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 0\r\n";
    for (int i = 0; i < count; ++i) response += fmt::format("x-{:03}: {:500}\r\n", i, i);
    auto pending = send();
    accept();
    serve(response + "\r\n");
    return await(std::move(pending));
  };
  EXPECT_TRUE(exchange(500));
  EXPECT_ERROR(exchange(520), KAFKA_STORAGE_ERROR, "headers have more than 262144 bytes");
}

TEST_F(CurlHttp, HeaderWithALineBreakIsNotSent) {
  EXPECT_ERROR(await(send({.headers = {{"authorization", "a\r\nb: c"}}})), KAFKA_STORAGE_ERROR, "line break");
}

TEST_F(CurlHttp, BlockingPatchSendsItsBodyAndResolvesDotSegments) {
  const http::Request patch{.method = "PATCH",
                            .url = url.text(),
                            .host = url.host,
                            .headers = {{"Content-Type", "a/b"}},
                            .body = std::make_shared<Bytes>(to_bytes("body")),
                            .timeout = 60s};
  auto sent = std::async(std::launch::async, http::send, patch, nullptr);
  accept();
  const std::string request = serve("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", "body");
  EXPECT_TRUE(request.starts_with("PATCH /b HTTP/1.1\r\n") && request.contains("Content-Type: a/b\r\n")) << request;
  EXPECT_EQ(as_text(sent.get().value().body), "ok");
}

TEST_F(CurlHttp, BlockingRequestSaysWhetherARetryMayHelp) {
  http::Request request{.url = url.text(), .host = url.host, .timeout = 1ms};
  EXPECT_EQ(http::send(request).error().code, ErrorCode::NETWORK_EXCEPTION);
  request.headers["Authorization"] = "a\nb";
  EXPECT_EQ(http::send(request).error().code, ErrorCode::INVALID_CONFIG);
}

TEST_F(CurlHttp, TimersRunInOrder) {
  const auto first = [&](const auto& done) {
    net->post([=, this] {
      net->after(1h, [] { ADD_FAILURE(); });
      net->after(5ms, [done] { done(Result<void>()); });
    });
  };
  EXPECT_TRUE(await(future_of<void>(first)));
}

}  // namespace castellan::stores::curl_transport_test
