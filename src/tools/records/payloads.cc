// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <unistd.h>
#include <bit>
#include <climits>

#include "tools/admin_connection.h"
#include "tools/records/payloads.h"
#include "tools/records/separator.h"

namespace castellan::cli::records {

namespace {

// SplitMix (Steele, Lea, Flood 2014), with the constants of java.util.SplittableRandom.
constexpr uint64_t golden_gamma = 0x9e3779b97f4a7c15;

uint32_t mixed(uint64_t bits) {
  bits = (bits ^ bits >> 33) * 0x62a9d9ed799705f5;
  return static_cast<uint32_t>((bits ^ bits >> 28) * 0xcb24d0a5c88c35b3 >> 32);
}

std::string absolute_path(const std::string& path) {
  std::array<char, PATH_MAX> here{};
  return path.starts_with('/') || ::getcwd(here.data(), here.size()) == nullptr
             ? path
             : fmt::format("{}/{}", here.data(), path);
}

}  // namespace

Payloads::Payloads(const Parsed& parsed)
    : state_(parsed.integer("random-seed", 0)),
      letters_(state_),
      size_(parsed.integer("record-size", 0)),
      key_range_(static_cast<uint32_t>(parsed.integer("record-key-range", 0))),
      random_keys_(parsed.find("key-distribution") == "random"),
      value_(size_ + sizeof(uint64_t), 'A') {}

Result<Payloads> Payloads::make(const Parsed& parsed, Environment& environment) {
  Payloads payloads(parsed);
  const auto path = parsed.find("payload-file");
  if (!path) return payloads;
  say(environment, "Reading payloads from: " + absolute_path(*path));
  TRY(const std::string text, read_text_file(*path));
  TRY(const Separator delimiter, Separator::compile(parsed.find("payload-delimiter").value_or("\n")));
  std::vector<std::string_view> pieces;
  delimiter.cut(text, pieces);
  for (size_t i = 0; i < pieces.size(); ++i) {
    if (!pieces[i].empty() || (i > 0 && i + 1 < pieces.size())) payloads.from_file_.emplace_back(pieces[i]);
  }
  if (payloads.from_file_.empty()) return mistake("File does not exist or empty file provided.");
  say(environment, fmt::format("Number of records read: {}", payloads.from_file_.size()));
  return payloads;
}

void Payloads::fill(int64_t number, OutgoingRecord& record) {
  if (size_ > 0) {
    record.value = letters();
  } else if (from_file_.empty()) {
    record.value = as_bytes(value_.assign(fmt::format_int(number).c_str()));
  } else {
    record.value = as_bytes(from_file_[draw(static_cast<uint32_t>(from_file_.size()))]);
  }
  if (key_range_ > 0)
    record.key = as_bytes(key_.assign(fmt::format_int(random_keys_ ? draw(key_range_) : number % key_range_).c_str()));
}

uint32_t Payloads::draw(uint32_t bound) {
  for (;;) {
    const uint32_t bits = mixed(state_ += golden_gamma);
    if (std::has_single_bit(bound)) return bits % bound;
    // The last, incomplete run of `bound` numbers would favour the small ones.
    const uint32_t number = bits >> 1;
    if (number - number % bound + (bound - 1) <= INT32_MAX) return number % bound;
  }
}

BytesView Payloads::letters() {
  constexpr uint64_t even_bytes = 0x00ff00ff00ff00ff;
  constexpr uint64_t eight_times_a = 0x4141414141414141;
  state_ += size_ * golden_gamma;  // Kafka's tool draws once for each letter
  for (size_t at = 0; at < size_; at += sizeof(uint64_t)) {
    const uint64_t bits = letters_.next();
    const uint64_t eight =
        eight_times_a + ((bits & even_bytes) * 26 >> 8 & even_bytes) + ((bits >> 8 & even_bytes) * 26 & ~even_bytes);
    std::memcpy(&value_[at], &eight, sizeof eight);
  }
  return as_bytes(value_).first(size_);
}

}  // namespace castellan::cli::records
