// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A listener's request as broker/ takes it, responds to it and charges it to its client's quotas.
//
// Thread: as net::Request.

#pragma once

#include "broker/charge.h"
#include "broker/request.h"
#include "server/node/logging/request_log.h"
#include "system/net/request.h"

namespace castellan::node {

class NetRequest : public broker::Request {
 public:
  explicit NetRequest(net::Request request) : request_(std::move(request)) {}

  const net::ConnectionInfo& info() const { return request_.info(); }
  const wire::RequestStart& start() const override { return request_.start(); }
  std::span<uint8_t> body() override { return request_.body(); }
  const std::string& listener() const override { return request_.info().listener; }
  const std::string& client_host() const override { return request_.info().remote_host; }
  uint16_t client_port() const override { return request_.info().remote_port; }
  const std::string& principal() const override { return request_.info().principal; }
  bool by_token() const override { return request_.info().by_token; }
  uint64_t connection() const override { return request_.info().number; }
  MemoryClaim* memory() override { return &request_.memory(); }
  void report_limit(std::string_view limit, std::string_view message) const override {
    request_.report_limit(limit, message);
  }
  void mute(Duration time) override { request_.mute(time); }
  void count_errors(const void* response) override { request_.count_errors(response); }
  void count_errors(BytesView body) override { request_.count_errors(body); }
  void count_work(Duration time) override { request_.count_work(time); }
  void release(Frame frame) override { request_.release(frame == Frame::kept || logs_requests()); }
  std::shared_ptr<void>* connection_state() override { return &request_.handler_state(); }
  bool is_connection_closed() const override { return request_.is_connection_closed(); }
  void send(wire::OutputChain frame) override {
    if (charge) request_.count_network_time([counted = charge](Duration time) { counted->add_time(time); });
    if (logs_requests()) log_request(request_, &frame);
    request_.respond(std::move(frame));
  }
  void send_nothing() override {
    if (logs_requests()) log_request(request_, nullptr);
    request_.respond_nothing();
  }
  void close(const std::string& reason) override { request_.close(reason); }

 private:
  net::Request request_;
};

}  // namespace castellan::node
