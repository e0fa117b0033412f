// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The records of all coordinators have one frame: a key is an int16 type and the fields of its message in version 0; a
// value is an int16 version and the fields of its message. What is written must fit its version (CHECK): the caller
// has bounded the length of strings that it has put together. What cannot be read is CORRUPT_MESSAGE.

#pragma once

#include "coordinator/runtime/messages.h"
#include "protocol/wire/tables.h"

namespace castellan::runtime {

Bytes encode_behind(int16_t prefix, const wire::MessageInfo& info, const void* message, int16_t version);
// The type of a key, the version of a value.
Result<int16_t> prefix_of(BytesView bytes);
Result<void> decode_behind_prefix(BytesView bytes, const wire::MessageInfo& info, void* message, int16_t version);

template <class Key>
Record tombstone(const Key& key) {
  return {encode_behind(Key::info().key, Key::info(), &key, 0), std::nullopt};
}

template <class Key, class Value>
Record record_of(const Key& key, const Value& value, int16_t version = 0) {
  return {tombstone(key).key, encode_behind(version, Value::info(), &value, version)};
}

template <class Key>
Result<Key> decode_key(BytesView bytes) {
  Key key;
  TRY_VOID(decode_behind_prefix(bytes, Key::info(), &key, 0));
  return key;
}

template <class Value>
Result<Value> decode_value(BytesView bytes) {
  TRY(const int16_t version, prefix_of(bytes));
  Value value;
  TRY_VOID(decode_behind_prefix(bytes, Value::info(), &value, version));
  return value;
}

}  // namespace castellan::runtime
