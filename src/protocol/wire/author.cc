// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/author.h"

#include <algorithm>

#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

RawTaggedField encode_author(const Author& author) {
  constexpr size_t max_text_bytes = 1000;
  Writer writer;
  writer.put_varint(author.records);
  for (const std::string* whole : {&author.principal, &author.address, &author.client_id}) {
    const std::string_view text = std::string_view(*whole).substr(0, max_text_bytes);
    writer.put_varint(static_cast<uint32_t>(text.size()));
    writer.put_text(text);
  }
  return {.tag = author_tag, .bytes = writer.take_bytes()};
}

std::optional<Author> decode_author(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, author_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  Reader reader(field->bytes);
  Author author;
  if (!reader.get_varint(author.records)) return std::nullopt;
  for (std::string* text : {&author.principal, &author.address, &author.client_id}) {
    uint32_t size = 0;
    BytesView bytes;
    if (!reader.get_varint(size) || !reader.get_view(size, bytes)) return std::nullopt;
    *text = as_text(bytes);
  }
  return author;
}

}  // namespace castellan::wire
