// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/writer.h"

namespace castellan::wire {

namespace {

// A vector zeroes what it adds to its size, so the size grows in small steps, and only the capacity in large ones.
constexpr size_t size_step = 256;

void reserve_for(Bytes& bytes, size_t size) {
  if (size + size_step > bytes.capacity()) bytes.reserve(size + size / 2 + size_step);
}

}  // namespace

uint8_t* Writer::grow(size_t at) {
  if (counting_) return nullptr;
  reserve_for(bytes_, used_);
  bytes_.resize(used_ + size_step);
  return bytes_.data() + at;
}

void Writer::grow_with(BytesView view) {
  const size_t at = std::exchange(used_, used_ + view.size());
  if (counting_) return;
  bytes_.resize(at);
  reserve_for(bytes_, used_);
  bytes_.insert(bytes_.end(), view.begin(), view.end());
  bytes_.resize(used_ + size_step);
}

void Writer::put_records(const Records& records) {
  if (records.owner && records.view.size() >= borrow_from) {
    external_ += records.view.size();
    if (!counting_) insertions_.push_back({used_, records.view, records.owner, {}});
  } else {
    put_bytes(records.view);
  }
  for (const auto& slice : records.slices) {
    external_ += slice.length;
    if (!counting_) insertions_.push_back({used_, {}, nullptr, slice});
  }
}

void Writer::insert_varint(size_t position, uint32_t value) {
  const size_t start = position - external_;
  CHECK(insertions_.empty() || insertions_.back().position <= start, "records cannot lie in a tagged field");
  const size_t moved = used_ - start;
  uint8_t scratch[10];
  const size_t width = castellan::put_varint(scratch, value);
  if (extend(width) == nullptr) return;
  uint8_t* at = bytes_.data() + start;
  std::memmove(at + width, at, moved);
  std::memcpy(at, scratch, width);
}

Bytes Writer::take_bytes() {
  if (!insertions_.empty()) return take_chain().to_bytes();
  CHECK(!counting_);
  bytes_.resize(used_);
  used_ = 0;
  return std::exchange(bytes_, {});
}

OutputChain Writer::take_chain() {
  CHECK(!counting_);
  bytes_.resize(used_);
  used_ = external_ = 0;
  return OutputChain(std::exchange(bytes_, {}), std::exchange(insertions_, {}));
}

}  // namespace castellan::wire
