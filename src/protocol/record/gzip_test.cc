// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Two libraries read gzip here. Java clients read it with zlib, which is the reference.

#include <gtest/gtest.h>
#include <zlib.h>

#include "common/base/prng.h"
#include "protocol/record/compression.h"
#include "protocol/record/test_deflate.h"

namespace castellan::record {
namespace gzip_test {

Bytes text(Prng& random, size_t size) {
  Bytes bytes;
  while (bytes.size() < size) std::ranges::copy(fmt::format("word{} ", random.below(300)), std::back_inserter(bytes));
  bytes.resize(size);
  return bytes;
}

// Room for everything takes libdeflate's way, and little room ISA-L's.
Result<Bytes> read_all(BytesView input, size_t room) {
  const auto decompressor = make_decompressor(Compression::gzip, input);
  Bytes all, piece(room);
  for (;;) {
    TRY(const size_t size, decompressor->read(piece));
    if (size == 0) return all;
    all.insert(all.end(), piece.begin(), piece.begin() + static_cast<ptrdiff_t>(size));
  }
}

std::optional<Bytes> by_zlib(BytesView input, size_t room = 1 << 16) {
  Bytes out(room);
  z_stream stream{.next_in = const_cast<Bytef*>(input.data()),
                  .avail_in = static_cast<uInt>(input.size()),
                  .next_out = out.data(),
                  .avail_out = static_cast<uInt>(out.size())};
  inflateInit2(&stream, 15 + 16);
  const int status = inflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  inflateEnd(&stream);
  return status == Z_STREAM_END ? std::optional(out) : std::nullopt;
}

Bytes with_all_header_fields(BytesView member) {
  Bytes bytes(member.begin(), member.begin() + 10);
  bytes[3] = 2 | 4 | 8 | 16;
  for (const uint8_t byte : as_bytes(std::string_view("\3\0xyzname\0comment\0", 18))) bytes.push_back(byte);
  const auto crc = ::crc32(0, bytes.data(), static_cast<uInt>(bytes.size()));
  bytes.insert(bytes.end(), {static_cast<uint8_t>(crc), static_cast<uint8_t>(crc >> 8)});
  bytes.insert(bytes.end(), member.begin() + 10, member.end());
  return bytes;
}

TEST(Gzip, members_follow_each_other_and_what_is_behind_the_last_is_ignored) {
  Prng random(1);
  for (const size_t size : {0U, 1U, 7U, 100U, 70'000U, 300'000U}) {
    for (const int level : {0, 1, 6}) {
      Bytes input, expected;
      for (int member = 0; member < 3; ++member) {
        const Bytes part = text(random, size);
        const Bytes compressed = compress_with_zlib(part, level);
        std::ranges::copy(part, std::back_inserter(expected));
        std::ranges::copy(member == 1 ? with_all_header_fields(compressed) : compressed, std::back_inserter(input));
        for (const size_t garbage : {0U, 3U, 40U}) {
          Bytes longer = input;
          longer.resize(input.size() + garbage, 0xff);
          for (const size_t room : {size_t{61}, size_t{1} << 20}) {
            const auto read = read_all(longer, room);
            ASSERT_TRUE(read) << read.error().message << ' ' << size << ' ' << level << ' ' << member << ' ' << room;
            EXPECT_TRUE(*read == expected) << size << ' ' << level << ' ' << member << ' ' << room;
          }
        }
      }
    }
  }
}

TEST(Gzip, every_truncation_and_every_flipped_bit_is_judged_as_zlib_judges_it) {
  Prng random(2);
  const Bytes plain = compress_with_zlib(text(random, 900));
  for (const Bytes& good : {plain, with_all_header_fields(plain)}) {
    for (const size_t room : {size_t{61}, size_t{1} << 16}) {
      for (size_t size = 0; size < good.size(); ++size)
        EXPECT_FALSE(read_all(BytesView(good).first(size), room)) << size;
      for (size_t bit = 0; bit < good.size() * 8; ++bit) {
        Bytes bad = good;
        bad[bit / 8] ^= static_cast<uint8_t>(1 << bit % 8);
        const auto read = read_all(bad, room);
        EXPECT_TRUE((read ? std::optional(*read) : std::nullopt) == by_zlib(bad)) << bit << ' ' << room;
      }
    }
  }
}

TEST(Gzip, both_compressors_write_one_member_at_each_level) {
  Prng random(1);
  for (const size_t size : {0U, 1000U, 1U << 20, (1U << 20) + 1}) {
    const Bytes plain = text(random, size);
    for (const int level : {default_level, -1, 1, 9}) {
      const auto compressor = make_compressor(Compression::gzip, level);
      Bytes packed;
      compressor->write(BytesView(plain).first(size / 3), packed);
      compressor->write(BytesView(plain).subspan(size / 3), packed);
      EXPECT_EQ(compressor->held_bytes(), size <= 1 << 20 ? size : 0);
      compressor->finish(packed);
      EXPECT_TRUE(by_zlib(packed, size + 1) == plain) << size << " bytes at level " << level;
    }
  }
}

}  // namespace gzip_test
}  // namespace castellan::record
