// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/quorum/authors.h"

#include "metadata/controller/change_notes.h"

namespace castellan::quorum {

std::optional<wire::Author> author_of(const MetadataRequest& request) {
  if (request.principal.empty()) return std::nullopt;
  return wire::Author{.principal = request.principal, .address = request.client_host, .client_id = request.client_id};
}

void add_author(const MetadataRequest& request, controller::ControllerResult& result) {
  if (result.records.empty() || !controller::is_administrative(static_cast<wire::ApiKey>(request.api_key))) return;
  auto author = author_of(request);
  if (!author) return;
  author->records = static_cast<uint32_t>(result.records.size());
  // The record itself stays as it is, because the controller uses its memory again.
  image::MetadataRecord first = result.records.front();
  std::visit([&](auto& message) { message.unknown_tagged_fields.push_back(wire::encode_author(*author)); },
             first.message);
  if (result.encoded.count() != result.records.size()) result.encoded = image::EncodedRecords(result.records);
  result.encoded.replace_first(first);
}

}  // namespace castellan::quorum
