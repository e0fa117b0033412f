// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The tagged field that says whose request has caused records of the metadata log
// (doc/internals/formats/metadata-authors.md). Apache Kafka ignores it. Values; any thread.

#pragma once

#include <optional>
#include <span>
#include <string>

#include "protocol/wire/message.h"

namespace castellan::wire {

// This number is in the metadata log.
inline constexpr uint32_t author_tag = 17245;

struct Author {
  std::string principal;
  std::string address;
  std::string client_id;
  uint32_t records = 1;  // the record with the field, and those that follow it

  friend bool operator==(const Author&, const Author&) = default;
};

// Shortens each text to 1,000 bytes.
RawTaggedField encode_author(const Author& author);
// Returns nothing if the field is absent or invalid.
std::optional<Author> decode_author(std::span<const RawTaggedField> fields);

}  // namespace castellan::wire
