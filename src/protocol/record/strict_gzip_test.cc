// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The strict reader against zlib. GZIP_SEEDS=N runs more mutations.

#include <gtest/gtest.h>
#include <isa-l/igzip_lib.h>
#include <libdeflate.h>

#include "common/base/prng.h"
#include "protocol/record/libdeflate_block.h"
#include "protocol/record/strict.h"
#include "protocol/record/test_deflate.h"

namespace castellan::record {
namespace strict_gzip_test {

constexpr size_t header_size = 10;
constexpr size_t max_output = 1 << 20;

std::span<uint8_t> scratch() {
  static Bytes bytes(max_output);
  return bytes;
}

std::optional<Bytes> read_all(const std::unique_ptr<Decompressor>& decompressor, size_t room) {
  Bytes all;
  for (;;) {
    const auto size = decompressor->read(scratch().first(room));
    if (!size) return std::nullopt;
    if (*size == 0) return all;
    all.insert(all.end(), scratch().data(), scratch().data() + *size);
  }
}

std::optional<Bytes> by_zlib(BytesView input) {
  z_stream stream{.next_in = const_cast<Bytef*>(input.data()),
                  .avail_in = static_cast<uInt>(input.size()),
                  .next_out = scratch().data(),
                  .avail_out = max_output};
  inflateInit2(&stream, 15 + 16);
  int status = inflate(&stream, Z_FINISH);
  while (status == Z_STREAM_END && as_text(input.last(stream.avail_in)).starts_with("\x1f\x8b")) {
    inflateReset(&stream);
    status = inflate(&stream, Z_FINISH);
  }
  inflateEnd(&stream);
  return status == Z_STREAM_END ? std::optional(Bytes(scratch().data(), stream.next_out)) : std::nullopt;
}

struct Tally {
  int valid = 0;
  int only_lenient = 0;  // invalid, but the reader of stored batches accepts it
};

// Returns whether the stream is valid.
bool expect_verdict_of_zlib(BytesView input, size_t small_room, Tally& tally) {
  const auto expected = by_zlib(input);
  bool is_lenient = false;
  for (const size_t room : {small_room, max_output}) {
    EXPECT_TRUE(read_all(make_strict_decompressor(Compression::gzip, input), room) == expected) << "room " << room;
    const auto stored = read_all(make_decompressor(Compression::gzip, input), room);
    EXPECT_TRUE(!expected || stored == expected) << "what is accepted must be readable; room " << room;
    is_lenient = is_lenient || (stored && !expected);
  }
  tally.valid += expected ? 1 : 0;
  tally.only_lenient += is_lenient ? 1 : 0;
  return expected.has_value();
}

struct Case {
  std::string name;
  bool is_valid;
  std::function<void(TestGzipMember&, bool is_final)> write;
};

Case with_codes(std::string name, bool is_valid, const TestCodes& codes) {
  return {std::move(name), is_valid,
          [codes](auto& member, bool is_final) { member.dynamic(is_final, codes).literals(5).end_block(); }};
}

Case with_match(std::string name, bool is_valid, const std::optional<TestCodes>& codes, unsigned length,
                unsigned distance, unsigned extra = 0, unsigned extra_bits = 0) {
  return {std::move(name), is_valid, [=](TestGzipMember& member, bool is_final) {
            (codes ? member.dynamic(is_final, *codes) : member.fixed(is_final)).literals(1);
            for (int i = 0; i < 130; ++i) member.length(285).distance(0);  // fills the window
            member.length(length).distance(distance).bits(extra, extra_bits).end_block();
          }};
}

std::vector<Case> cases() {
  const TestCodes symbol_286{.literals = {{'a', 1}, {256, 2}, {285, 3}, {286, 3}}, .literal_count = 287};
  const TestCodes distance_30{.distances = {{0, 1}, {30, 1}}, .distance_count = 31};
  const TestCodes one_distance{.distances = {{0, 1}}};
  const auto only_end = [](unsigned bit) {
    return [bit](auto& member, bool is_final) { member.dynamic(is_final, {.literals = {{256, 1}}}).bits(bit, 1); };
  };
  return {
      with_match("complete codes", true, TestCodes(), 257, 1),
      with_match("the largest distance", true, TestCodes{.distances = {{0, 1}, {29, 1}}}, 257, 29, 8191, 13),
      with_match("fixed codes", true, std::nullopt, 285, 29, 0, 13),
      with_match("one distance code", true, one_distance, 257, 0),
      with_codes("no distance code", true, {.distances = {}}),
      {"only the end of the block", true, only_end(0)},
      {"stored", true, [](auto& member, bool is_final) { member.stored(is_final, 100); }},
      {"stored and empty", true, [](auto& member, bool is_final) { member.stored(is_final, 0); }},

      with_match("length symbol 286", false, symbol_286, 286, 0),
      with_match("distance symbol 30", false, distance_30, 257, 30, 0, 13),
      with_match("fixed length symbol 286", false, std::nullopt, 286, 0),
      with_match("fixed length symbol 287", false, std::nullopt, 287, 0),
      with_match("fixed distance symbol 30", false, std::nullopt, 257, 30, 0, 13),
      with_match("fixed distance symbol 31", false, std::nullopt, 257, 31, 0, 13),
      with_match("the unused pattern of one distance code", false, one_distance, 257, 1, 1, 1),
      with_codes("287 literal codes", false, {.literal_count = 287}),
      with_codes("31 distance codes", false, {.distance_count = 31}),
      with_codes("an incomplete literal code", false, {.literals = {{'a', 1}, {256, 2}}}),
      with_codes("an incomplete distance code", false, {.distances = {{0, 2}}}),
      with_codes("an incomplete code length code", false, {.incomplete_code_length_code = true}),
      with_codes("too many literal codewords", false, {.literals = {{'a', 1}, {256, 1}, {257, 1}}}),
      with_codes("too many distance codewords", false, {.distances = {{0, 1}, {1, 1}, {2, 1}}}),
      with_codes("no end of the block", false, {.literals = {{'a', 1}, {257, 1}}}),
      with_codes("a repeat at the start", false, {.repeats_at_start = true}),
      with_codes("a repeat past the end", false, {.repeats_past_end = true}),
      {"the unused pattern of one literal code", false, only_end(1)},
      {"a match without a distance code", false,
       [](auto& member, bool is_final) {
         member.dynamic(is_final, {.distances = {}}).literals(1).length(257).bits(0, 1).end_block();
       }},
      {"a distance before the start", false,
       [](auto& member, bool is_final) {
         member.dynamic(is_final, {.distances = {{0, 1}, {16, 1}}}).length(257).distance(16).bits(0, 7).end_block();
       }},
      {"a wrong stored length", false, [](auto& member, bool is_final) { member.stored(is_final, 100, 4); }},
      {"block type 3", false, [](auto& member, bool is_final) { member.bits(is_final ? 7 : 6, 3); }},
  };
}

// It starts at each bit of a byte, after 0, 1 or many blocks.
Bytes member_around(const Case& one, unsigned blocks_before, bool is_final) {
  TestGzipMember member;
  if (blocks_before > 0) member.dynamic(false).literals(blocks_before).end_block();
  for (unsigned i = 8; i < blocks_before; ++i) member.stored(false, 1);
  one.write(member, is_final);
  if (!is_final) member.dynamic(true).literals(2).length(257).distance(1).end_block();
  return member.finish();
}

TEST(StrictGzip, each_kind_of_block_gets_the_verdict_of_zlib_at_each_position) {
  Tally tally;
  for (const Case& one : cases()) {
    for (const unsigned before : {0U, 1U, 2U, 3U, 4U, 5U, 6U, 7U, 8U, 30U}) {
      for (const bool is_final : {false, true}) {
        SCOPED_TRACE(fmt::format("{}, {} before, final {}", one.name, before, is_final));
        const Bytes member = member_around(one, before, is_final);
        EXPECT_EQ(expect_verdict_of_zlib(member, 61, tally), one.is_valid);
        Bytes two = TestGzipMember().stored(false, 500).stored(true, 0).finish();
        two.insert(two.end(), member.begin(), member.end());
        EXPECT_EQ(expect_verdict_of_zlib(two, 500, tally), one.is_valid);
      }
    }
  }
  EXPECT_GT(tally.only_lenient, 0);
}

TEST(StrictGzip, every_truncation_and_every_flipped_bit_gets_the_verdict_of_zlib) {
  TestGzipMember member;
  member.dynamic(false).literals(3).end_block().stored(false, 3).dynamic(false).length(257).distance(1).end_block();
  const Bytes several = member.fixed(true).length(257).distance(2).end_block().finish();
  Tally tally;
  for (const Bytes& good : {several, TestGzipMember().dynamic(true).literals(9).end_block().finish()}) {
    for (size_t size = 0; size <= good.size(); ++size)
      EXPECT_EQ(expect_verdict_of_zlib(Bytes(good.data(), good.data() + size), 2, tally), size == good.size()) << size;
    for (size_t bit = 0; bit < good.size() * 8; ++bit) {
      SCOPED_TRACE(bit);
      Bytes changed = good;
      changed[bit / 8] ^= static_cast<uint8_t>(1 << bit % 8);
      expect_verdict_of_zlib(changed, 2, tally);
    }
  }
}

TEST(StrictGzip, only_the_start_of_a_member_is_refused_behind_the_last_one) {
  Tally tally;
  for (const std::string_view rest : {"x", "\x1f", "more than the smallest member", "\x1f\x8b\x08"}) {
    Bytes input = compress(Compression::gzip, as_bytes("records"));
    input.insert(input.end(), rest.begin(), rest.end());
    EXPECT_EQ(expect_verdict_of_zlib(input, 3, tally), rest.size() != 3) << rest;
  }
}

Bytes words(Prng& random, size_t size) {
  Bytes bytes;
  while (bytes.size() < size) {
    const std::string word = fmt::format("word{} ", random.below(300));
    bytes.insert(bytes.end(), word.begin(), word.end());
  }
  return bytes;
}

// Up to five blocks or groups of blocks. `starts` gets the byte in which each starts.
Bytes random_member(Prng& random, BytesView text, std::vector<size_t>& starts) {
  z_stream stream{.next_out = scratch().data(), .avail_out = max_output};
  deflateInit2(&stream, 1, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY);
  for (auto left = 1 + random.below(5); left > 0; --left) {
    starts.push_back(std::max<size_t>(stream.total_out, header_size));
    deflateParams(&stream, random.below(10) == 0 ? 0 : 1, random.below(3) == 0 ? int(random.below(5)) : 0);
    stream.avail_in = static_cast<uInt>(random.below(random.below(20) == 0 ? text.size() : 1500));
    stream.next_in = const_cast<Bytef*>(&text[random.below(text.size() - stream.avail_in)]);
    const int flush = random.below(8) == 0 ? Z_SYNC_FLUSH : Z_BLOCK;
    deflate(&stream, left == 1 ? Z_FINISH : flush);
  }
  deflateEnd(&stream);
  return {scratch().data(), stream.next_out};
}

// Gives the member the trailer that one of the lenient libraries expects, if that can decode it.
void repair_trailer(Bytes& member, bool by_isal) {
  const std::span<uint8_t> input = std::span(member).subspan(header_size);
  size_t taken = 0, size = 0;
  if (by_isal) {
    const auto state = std::make_unique_for_overwrite<inflate_state>();
    isal_inflate_init(state.get());
    state->next_in = input.data();
    state->avail_in = static_cast<uint32_t>(input.size());
    state->next_out = scratch().data();
    state->avail_out = max_output;
    if (isal_inflate_stateless(state.get()) != ISAL_DECOMP_OK) return;
    taken = input.size() - state->avail_in;
    size = state->total_out;
  } else {
    libdeflate_decompressor* library = libdeflate_alloc_decompressor();
    const auto result = libdeflate_deflate_decompress_ex(library, input.data(), input.size(), scratch().data(),
                                                         max_output, &taken, &size);
    libdeflate_free_decompressor(library);
    if (result != LIBDEFLATE_SUCCESS) return;
  }
  member.resize(header_size + taken);
  for (const size_t field : {size_t{libdeflate_crc32(0, scratch().data(), size)}, size}) {
    for (int shift = 0; shift < 32; shift += 8) member.push_back(static_cast<uint8_t>(field >> shift));
  }
}

TEST(StrictGzip, mutations_with_a_repaired_trailer_get_the_verdict_of_zlib) {
  const char* wanted = std::getenv("GZIP_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  const uint64_t seeds = wanted ? std::stoull(wanted) : 300;
  constexpr int mutations = 20;
  Prng first(0);
  const Bytes text = words(first, 150'000);
  Tally tally;
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    Prng random(seed);
    std::vector<size_t> starts;
    const Bytes good = random_member(random, text, starts);
    ASSERT_TRUE(expect_verdict_of_zlib(good, 1 + random.below(300), tally));
    for (int i = 0; i < mutations; ++i) {
      Bytes changed = good;
      for (auto flips = 1 + random.below(2); flips > 0; --flips) {
        const size_t at = starts[random.below(starts.size())] + random.below(random.below(3) == 0 ? 1000 : 40);
        changed[std::min(at, changed.size() - 1)] ^= static_cast<uint8_t>(1 << random.below(8));
      }
      repair_trailer(changed, i % 2 == 0);
      expect_verdict_of_zlib(changed, 1 + random.below(i % 4 < 2 ? 1000 : 100'000), tally);
    }
  }
  EXPECT_GT(tally.valid, 2 * seeds);
  EXPECT_GT(tally.only_lenient, seeds / 30) << "the mutations must reach the differences between the libraries";
  if (wanted) fmt::print("{} valid, {} accepted only by the lenient reader\n", tally.valid, tally.only_lenient);
}

TEST(LibdeflateBlock, it_finds_the_end_of_a_block_that_starts_at_any_bit) {
  const TestCodes codes{.literals = {{'a', 1}, {257, 2}, {256, 3}, {285, 3}}};  // 110 ends the block
  for (unsigned history = 2; history < 10; ++history) {
    TestGzipMember member;
    const size_t first_bit = member.dynamic(false).literals(history).end_block().position();
    const size_t end_bit = member.dynamic(false, codes).length(257).distance(1).literals(9).end_block().position();
    const Bytes input = member.stored(true, 0).finish();
    const DeflateBlock block = classify_deflate_block(input, first_bit);
    ASSERT_TRUE(suits_libdeflate(block));
    Bytes out(history + 12, 'h');
    const auto inflated = inflate_with_libdeflate(input, first_bit, block, out, history);
    ASSERT_TRUE(inflated) << history;
    EXPECT_EQ(inflated->size, 12U);
    EXPECT_EQ(inflated->end_bit, end_bit);
    EXPECT_EQ(as_text(out).substr(history), "hhhaaaaaaaaa");
    out.pop_back();
    EXPECT_FALSE(inflate_with_libdeflate(input, first_bit, block, out, history));
  }
}

TEST(LibdeflateBlock, it_does_not_guess_an_ambiguous_end) {
  int ambiguous = 0;
  for (unsigned literals = 1; literals <= 8; ++literals) {
    TestGzipMember member;  // 10 ends the block, and is also the start of a final dynamic block
    const size_t end_bit = member.dynamic(false).literals(literals).end_block().position();
    const Bytes input = member.dynamic(true).end_block().finish();
    const auto inflated = inflate_with_libdeflate(input, 80, classify_deflate_block(input, 80), scratch(), 0);
    EXPECT_TRUE(!inflated || inflated->end_bit == end_bit);
    ambiguous += inflated ? 0 : 1;
  }
  EXPECT_GT(ambiguous, 0);
}

TEST(StrictGzip, the_blocks_of_an_ordinary_compressor_go_to_the_fast_libraries) {
  Prng random(1);
  for (const int level : {1, 6, 9}) {
    for (const size_t size : {1000U, 300'000U}) {
      const Bytes plain = words(random, size);
      EXPECT_TRUE(classify_deflate_block(compress(Compression::gzip, plain, level), 80).is_regular);
      const auto block = classify_deflate_block(compress_with_zlib(plain, level), 80);
      EXPECT_TRUE(block.is_regular);
      EXPECT_EQ(block.is_final, size == 1000);
    }
  }
}

}  // namespace strict_gzip_test
}  // namespace castellan::record
