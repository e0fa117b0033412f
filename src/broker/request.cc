// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/request.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/charge.h"
#include "common/base/metered.h"
#include "protocol/wire/any_response.h"
#include "protocol/wire/refusal.h"

namespace castellan::broker {

namespace {

void send_encoded(Request& request, BytesView body) { request.send(wire::frame_response(request.start(), body)); }

void close_unwritten(Request& request, const Error& error) { request.close(fmt::format("the answer cannot be written: {}", error.message)); }

void send_throttled(Request& request, BytesView body, int32_t milliseconds) {
  const auto told = wire::with_throttle_time(*request.start().api, request.version(), body, milliseconds);
  if (!told) return close_unwritten(request, told.error());
  send_encoded(request, *told);
}

}  // namespace

void reply_message(Request& request, const wire::MessageInfo& info, const void* response) {
  if (&info == request.start().api->response) request.count_errors(response);
  const auto& start = request.start();
  const int32_t wait = request.charge ? throttle(request) : 0;
  auto frame = metered(request.memory(), [&]() -> Result<wire::OutputChain> {
    if (wait <= 0 || !start.version_supported)
      return wire::encode_response_frame(*start.api, start.version_supported ? start.version : int16_t{0}, start.correlation_id, info, response);
    wire::Writer writer;
    TRY_VOID(wire::encode_message(info, response, start.version, writer));
    TRY(const Bytes told, wire::with_throttle_time(*start.api, start.version, writer.take_bytes(), wait));
    return wire::frame_response(start, told);
  });
  if (!frame) return refuse_over_limit(request, nullptr, frame.error());
  if (!*frame) return close_unwritten(request, frame->error());
  request.send(std::move(**frame));
}

void reply_encoded(Request& request, BytesView body) {
  request.count_errors(body);
  const int32_t wait = throttle(request, throttle_of(*request.start().api, request.version(), body));
  if (wait > 0) return send_throttled(request, body, wait);
  send_encoded(request, body);
}

void reply_error(Request& request, const Error& error) {
  const wire::ApiInfo& api = *request.start().api;
  reply_message(request, *api.response, wire::error_response(api, request.version(), error).get());
}

void refuse_over_limit(Request& request, const void* body, const Error& error) {
  const wire::ApiInfo& api = *request.start().api;
  if (error.cause == Cause::busy) return request.close(error.message);
  const auto refusal = metered(request.memory(), [&] {
    return body ? wire::refusal_of_each(api, request.version(), body, error) : wire::top_level_refusal(api, request.version(), error);
  });
  if (refusal && *refusal) reply_encoded(request, **refusal);
  else request.close(error.message);
}

int32_t throttle(Request& request, Duration at_least) {
  const Duration wait = request.charge ? std::max(request.charge->settle(), at_least) : at_least;
  if (wait > Duration::zero()) request.mute(wait);
  return static_cast<int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(wait).count());
}

void release_within_quotas(Request& request, Request::Frame frame) {
  if (!request.charge || !request.charge->is_over_quota()) request.release(frame);
}

void exempt_from_quotas(Request& request) {
  if (const auto charge = std::exchange(request.charge, nullptr)) charge->exempt_time();
}

Duration throttle_of(const wire::ApiInfo& api, int16_t version, BytesView body) {
  for (const auto& field : api.response->root->fields) {
    if (field.tagged || !field.versions.contains(version)) continue;
    if (field.name != "throttleTimeMs" || body.size() < sizeof(int32_t)) break;
    return std::chrono::milliseconds(std::max(load_big_endian<int32_t>(body.data()), 0));
  }
  return Duration::zero();
}

}  // namespace castellan::broker
