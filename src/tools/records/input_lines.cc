// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <unistd.h>

#include "protocol/wire/utf8.h"
#include "tools/exceptions.h"
#include "tools/records/input_lines.h"

namespace castellan::cli::records {

namespace {

constexpr size_t read_size = 128 << 10;
constexpr size_t line_size_max = 512 << 20;

bool is_ascii(std::string_view text) {
  uint64_t all = 0;
  size_t at = 0;
  for (uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    all |= word;
  }
  for (const char byte : text.substr(at)) all |= static_cast<uint8_t>(byte);
  return (all & 0x8080808080808080) == 0;
}

}  // namespace

Result<void> InputLines::read() {
  if (begin_ > 0) std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  const size_t kept = end_ - std::exchange(begin_, 0);
  if (kept > line_size_max)
    return mistake("Standard input has a line of more than {} bytes: is it text?", line_size_max);
  if (buffer_.size() < kept + read_size) buffer_.resize(kept + read_size);
  const ssize_t got = ::read(descriptor_, buffer_.data() + kept, read_size);
  if (got < 0 && errno != EINTR && errno != EAGAIN)
    return mistake("Unable to read standard input: {}", std::strerror(errno));
  ended_ = got == 0;
  end_ = kept + std::max<ssize_t>(got, 0);
  next_line_feed_ = find('\n', kept);
  next_return_ = find('\r', kept);
  ascii_from_ = is_ascii({buffer_.data() + kept, end_ - kept}) ? kept : end_;
  return {};
}

size_t InputLines::find(char byte, size_t from) const {
  return std::min(std::string_view(buffer_.data(), end_).find(byte, from), end_);
}

std::optional<std::string_view> InputLines::next() {
  if (begin_ < end_ && std::exchange(after_return_, false) && buffer_[begin_] == '\n') ++begin_;
  if (next_line_feed_ < begin_) next_line_feed_ = find('\n', begin_);
  if (next_return_ < begin_) next_return_ = find('\r', begin_);
  const size_t stop = std::min(next_line_feed_, next_return_);
  if (stop == end_ && (!ended_ || begin_ == end_)) return std::nullopt;
  const std::string_view line(buffer_.data() + begin_, stop - begin_);
  after_return_ = next_return_ < next_line_feed_;
  if (std::exchange(begin_, std::min(stop + 1, end_)) >= ascii_from_ || wire::is_utf8(as_bytes(line))) return line;
  repaired_ = wire::replace_bad_utf8(as_bytes(line));
  return repaired_;
}

}  // namespace castellan::cli::records
