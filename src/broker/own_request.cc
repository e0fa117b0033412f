// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/own_request.h"

#include <unistd.h>

#include "common/base/check.h"

namespace castellan::broker {

namespace {

// A Fetch response may refer to ranges of files. The handler has made sure that they are in the page cache.
Result<Bytes> bytes_of_frame(const wire::OutputChain& frame) {
  Bytes bytes;
  bytes.reserve(frame.size());
  for (const wire::OutputChain::Part& part : frame.parts()) {
    bytes.insert(bytes.end(), part.memory.begin(), part.memory.end());
    if (!part.file) continue;
    const size_t start = bytes.size();
    bytes.resize(start + part.file->length);
    const ssize_t got =
        ::pread(part.file->fd, &bytes[start], part.file->length, static_cast<off_t>(part.file->position));
    if (std::cmp_not_equal(got, part.file->length))
      return fail(ErrorCode::NETWORK_EXCEPTION, "the records of the response cannot be read from their file");
  }
  return bytes;
}

class OwnRequest : public Request {
 public:
  OwnRequest(std::string listener, wire::RequestStart start, Bytes body, io::Channel::Callback done)
      : listener_(std::move(listener)), start_(std::move(start)), body_(std::move(body)), done_(std::move(done)) {}

  const wire::RequestStart& start() const override { return start_; }
  std::span<uint8_t> body() override { return body_; }
  const std::string& listener() const override { return listener_; }
  const std::string& client_host() const override { return host_; }
  const std::string& principal() const override { return principal_; }
  uint64_t connection() const override { return UINT64_MAX; }

  void send(wire::OutputChain frame) override {
    auto whole = bytes_of_frame(frame);
    if (!whole) return done_(std::move(whole));
    Bytes& bytes = *whole;
    wire::Reader reader(BytesView(bytes).subspan(sizeof(int32_t)));
    const auto header = wire::read_response_header(*start_.api, start_.version, reader);
    CHECK(header.has_value(), "{}", header.error().message);
    bytes.erase(bytes.begin(), bytes.end() - static_cast<ptrdiff_t>(reader.remaining()));
    done_(std::move(bytes));
  }
  void send_nothing() override { close("there is no response"); }
  void close(const std::string& reason) override { done_(fail(ErrorCode::NETWORK_EXCEPTION, "{}", reason)); }

 private:
  std::string listener_;
  wire::RequestStart start_;
  Bytes body_;
  io::Channel::Callback done_;
  std::string host_ = "127.0.0.1";
  std::string principal_;  // none, as no client can have: it has every right and no quota
};

}  // namespace

RequestPtr own_request(std::string listener, int16_t api_key, int16_t version, Bytes body, io::Channel::Callback done) {
  return std::make_shared<OwnRequest>(std::move(listener), wire::RequestStart{wire::find_api(api_key), version},
                                      std::move(body), std::move(done));
}

}  // namespace castellan::broker
