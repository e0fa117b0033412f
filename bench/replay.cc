// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A load generator that costs little: it sends one prepared batch again and again, or fetches and discards.
//
//   bench_replay produce|fetch TOPIC CODEC SECONDS ACKS plain|tls PORT:PARTITION...
//
// Each target is a connection to 127.0.0.1 with a thread of its own. A batch has 2,000 JSON events of about 200 bytes.
// A fetch reads the partition's first batches. It prints one line of JSON, or exits with 1 at any error code.

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "common/base/prng.h"
#include "protocol/record/builder.h"
#include "protocol/wire/header.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/produce_request.h"

namespace castellan {
namespace {

using Clock = std::chrono::steady_clock;
constexpr int records_per_batch = 2000;
constexpr int requests_in_flight = 3;

void require(bool holds, std::string_view what) {
  if (holds) return;
  fmt::print(stderr, "bench_replay: {}\n", what);
  ::_exit(1);
}

Bytes batch_of_events(std::string_view codec) {
  constexpr std::array<std::string_view, 5> codecs{"none", "gzip", "snappy", "lz4", "zstd"};
  const auto number = std::ranges::find(codecs, codec) - codecs.begin();
  require(number < std::ssize(codecs), "no such codec");
  record::BatchBuilder builder({.compression = static_cast<record::Compression>(number)});
  Prng random(1);
  const auto word = [&] { return Prng(random.below(300)).next() >> 40; };
  for (int i = 0; i < records_per_batch; ++i) {
    std::string event = fmt::format(R"({{"user":"{:x}","page":"/shop/{:x}/{:x}","ms":{},"agent":")", word(), word(),
                                    word(), random.below(5000));
    event += R"(Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101","note":")";
    for (int j = 0; j < 9; ++j) event += fmt::format("{:x} ", word());
    builder.append(int64_t{std::time(nullptr)} * 1000, std::nullopt, as_bytes(event + "\"}"));
  }
  return builder.finish();
}

class Client {
 public:
  Client(uint16_t port, SSL_CTX* tls) : socket_(::socket(AF_INET, SOCK_STREAM, 0)) {
    const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    require(::connect(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0, "cannot connect");
    const int on = 1;
    ::setsockopt(socket_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (!tls) return;
    session_.reset(SSL_new(tls));
    require(SSL_set_fd(session_.get(), socket_) == 1 && SSL_connect(session_.get()) == 1, "the TLS handshake failed");
  }
  Client(const Client&) = delete;
  ~Client() { ::close(socket_); }

  void send(BytesView bytes) {
    const auto sent = session_ ? SSL_write(session_.get(), bytes.data(), static_cast<int>(bytes.size()))
                               : ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    require(sent == std::ssize(bytes), "cannot send");
  }

  // Keeps the first bytes of a response in `head`, and returns its whole size.
  size_t receive(Bytes& head) {
    std::array<uint8_t, 4> length{};
    read(length, false);
    const size_t size = load_big_endian<uint32_t>(length.data());
    require(size >= head.size(), "a response is too short");
    read(head, false);
    for (size_t left = size - head.size(); left > 0; left -= std::min(left, scratch_.size()))
      read(std::span(scratch_).first(std::min(left, scratch_.size())), true);
    return size;
  }

 private:
  void read(std::span<uint8_t> room, bool discards) {
    while (!room.empty()) {
      const auto got = session_ ? SSL_read(session_.get(), room.data(), static_cast<int>(room.size()))
                                : ::recv(socket_, room.data(), room.size(), discards ? MSG_TRUNC : 0);
      require(got > 0, "the connection has ended");
      room = room.subspan(static_cast<size_t>(got));
    }
  }

  int socket_;
  std::unique_ptr<SSL, decltype(&SSL_free)> session_{nullptr, SSL_free};
  Bytes scratch_ = Bytes(256 << 10);
};

template <class Request>
Bytes frame_of(const Request& request, int16_t version) {
  return wire::frame_request(*wire::find_api(Request::info().key), version, 1, "replay",
                             wire::encode_to_bytes(request, version).value())
      .value();
}

// Returns the number of batches.
uint64_t replay(Client& client, bool produces, const std::string& topic, int32_t partition, int16_t acks,
                const Bytes& batch, Clock::time_point end) {
  wire::ProduceRequest produce{.acks = acks, .timeout_ms = 60'000};
  produce.topic_data.push_back({.name = topic, .partition_data = {{partition, wire::Records::of(batch)}}});
  wire::FetchRequest fetch{.max_bytes = 1 << 20};
  fetch.topics.push_back({.topic = topic, .partitions = {{.partition = partition, .partition_max_bytes = 1 << 20}}});
  const Bytes frame = produces ? frame_of(produce, 7) : frame_of(fetch, 10);
  // Up to the partition's error code. Fetch has a throttle time, an error code and a session id before its topics.
  Bytes head(4 + (produces ? 0 : 10) + 4 + 2 + topic.size() + 4 + 4 + 2);
  uint64_t batches = 0;
  for (int waiting = 0; Clock::now() < end || waiting > 0; --waiting) {
    for (; waiting < requests_in_flight && (waiting == 0 || Clock::now() < end); ++waiting) client.send(frame);
    const size_t size = client.receive(head);
    const auto error = load_big_endian<int16_t>(head.data() + head.size() - 2);
    require(error == 0, fmt::format("error {} for partition {}", error, partition));
    batches += produces ? 1 : size / batch.size();
  }
  return batches;
}

int run(const std::vector<std::string>& words) {
  require(words.size() > 6, "usage: produce|fetch TOPIC CODEC SECONDS ACKS plain|tls PORT:PARTITION...");
  const Bytes batch = batch_of_events(words[2]);
  SSL_CTX* tls = words[5] == "tls" ? SSL_CTX_new(TLS_client_method()) : nullptr;
  std::atomic<uint64_t> batches = 0;
  const auto begun = Clock::now();
  const std::clock_t cpu_before = std::clock();
  const auto end = begun + std::chrono::milliseconds(static_cast<int64_t>(std::stod(words[3]) * 1000));
  {
    std::vector<std::jthread> threads;
    for (const std::string& target : std::span(words).subspan(6)) {
      threads.emplace_back([&] {
        Client client(static_cast<uint16_t>(std::stoi(target)), tls);
        batches += replay(client, words[0] == "produce", words[1], std::stoi(target.substr(target.find(':') + 1)),
                          static_cast<int16_t>(std::stoi(words[4])), batch, end);
      });
    }
  }
  fmt::print("{{\"records\": {}, \"seconds\": {}, \"cpu_seconds\": {}}}\n", batches * records_per_batch,
             std::chrono::duration<double>(Clock::now() - begun).count(),
             static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC);
  return 0;
}

}  // namespace
}  // namespace castellan

// NOLINTNEXTLINE(bugprone-exception-escape): a wrong number may end it
int main(int argc, char** argv) { return castellan::run({argv + 1, argv + argc}); }
