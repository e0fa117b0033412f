// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/any_response.h"

#include <cstring>

#include "protocol/wire/codec.h"

namespace castellan::wire {

namespace {

const FieldInfo* top_field(const ApiInfo& api, int16_t version, std::string_view name) {
  for (const FieldInfo& field : api.response->root->fields)
    if (field.name == name && field.versions.contains(version)) return &field;
  return nullptr;
}

void* place_in(const std::shared_ptr<void>& response, const FieldInfo& field) {
  return static_cast<std::byte*>(response.get()) + field.offset;
}

Result<Bytes> response_body(const ApiInfo& api, int16_t version, const std::shared_ptr<void>& response) {
  Writer writer;
  TRY_VOID(encode_message(*api.response, response.get(), version, writer));
  return writer.take_bytes();
}

}  // namespace

std::shared_ptr<void> error_response(const ApiInfo& api, int16_t version, const Error& error) {
  auto response = api.response->create();
  if (const auto* field = top_field(api, version, "errorCode"))
    *static_cast<int16_t*>(place_in(response, *field)) = static_cast<int16_t>(error.code);
  if (const auto* field = top_field(api, version, "errorMessage"); field && field->optional)
    *static_cast<std::string*>(field->optional->emplace(place_in(response, *field))) = error.message;
  return response;
}

Result<Bytes> error_response_body(const ApiInfo& api, int16_t version, const Error& error) {
  return response_body(api, version, error_response(api, version, error));
}

Result<Bytes> with_throttle_time(const ApiInfo& api, int16_t version, BytesView body, int32_t milliseconds) {
  const auto* field = top_field(api, version, "throttleTimeMs");
  if (!field) return Bytes(body.begin(), body.end());
  if (field == api.response->root->fields.data() && body.size() >= sizeof milliseconds) {
    Writer writer(body.size());
    writer.put(milliseconds);
    writer.put_bytes(body.subspan(sizeof milliseconds));
    return writer.take_bytes();
  }
  const auto response = api.response->create();
  Reader reader(body, DecodeMode::LENIENT);
  TRY_VOID(decode_message(*api.response, response.get(), version, reader));
  *static_cast<int32_t*>(place_in(response, *field)) = milliseconds;
  return response_body(api, version, response);
}

}  // namespace castellan::wire
