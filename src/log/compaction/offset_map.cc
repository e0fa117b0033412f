// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/compaction/offset_map.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <array>

#include "common/base/check.h"

namespace castellan::log {
namespace {

constexpr size_t first_slots = 8192;
constexpr size_t growth = 8;
constexpr double most_filled = 0.7;  // of the table as it stands, before it grows

std::shared_ptr<EVP_MAC_CTX> make_hasher() {
  static EVP_MAC* const siphash = EVP_MAC_fetch(nullptr, "SIPHASH", nullptr);
  CHECK(siphash != nullptr, "OpenSSL has no SipHash");
  std::shared_ptr<EVP_MAC_CTX> hasher(EVP_MAC_CTX_new(siphash), EVP_MAC_CTX_free);
  std::array<uint8_t, 16> key{};
  CHECK(hasher && RAND_bytes(key.data(), key.size()) == 1 && EVP_MAC_init(hasher.get(), key.data(), key.size(), nullptr) == 1);
  return hasher;
}

}  // namespace

OffsetMap::OffsetMap(size_t memory_bytes, double load_factor) : most_slots_(std::max<size_t>(memory_bytes / sizeof(Slot), 2)), hasher_(make_hasher()) {
  if (most_slots_ > first_slots) most_slots_ = most_slots_ / (growth + 1) * growth;
  limit_ = std::clamp<size_t>(static_cast<size_t>(static_cast<double>(most_slots_) * load_factor), 1, most_slots_ - 1);
}

OffsetMap::Slot OffsetMap::hash(BytesView key) const {
  std::array<uint64_t, 2> digest{};
  size_t size = 0;
  CHECK(EVP_MAC_init(hasher_.get(), nullptr, 0, nullptr) == 1 && EVP_MAC_update(hasher_.get(), key.data(), key.size()) == 1 &&
        EVP_MAC_final(hasher_.get(), reinterpret_cast<uint8_t*>(digest.data()), &size, sizeof digest) == 1);
  return {digest[0], digest[1]};
}

size_t OffsetMap::place(const Slot& key) const {
  // The product spreads the hashes as evenly as a remainder does, without a division.
  size_t at = static_cast<size_t>(static_cast<unsigned __int128>(key.high) * slots_.size() >> 64);
  while (slots_[at].offset >= 0 && (slots_[at].high != key.high || slots_[at].low != key.low)) at = at + 1 == slots_.size() ? 0 : at + 1;
  return at;
}

void OffsetMap::grow() {
  size_t size = most_slots_;
  while (size > first_slots && size / growth > slots_.size()) size /= growth;
  std::vector<Slot> old;
  try {
    old = std::exchange(slots_, std::vector<Slot>(size));
  } catch (const std::bad_alloc&) {
    most_slots_ = slots_.size();
    limit_ = used_;
  }
  for (const Slot& slot : old)
    if (slot.offset >= 0) slots_[place(slot)] = slot;
}

bool OffsetMap::put(BytesView key, int64_t offset) {
  CHECK(offset >= 0);
  while (slots_.size() < most_slots_ && static_cast<double>(used_ + 1) > static_cast<double>(slots_.size()) * most_filled) grow();
  if (slots_.empty()) return false;
  Slot slot = hash(key);
  slot.offset = offset;
  Slot& there = slots_[place(slot)];
  if (there.offset < 0) {
    if (used_ >= limit_) return false;
    ++used_;
  }
  there = slot;
  return true;
}

int64_t OffsetMap::find(BytesView key) const { return slots_.empty() ? -1 : slots_[place(hash(key))].offset; }

void OffsetMap::clear() {
  slots_ = {};
  used_ = 0;
  latest_offset_ = -1;
}

}  // namespace castellan::log
