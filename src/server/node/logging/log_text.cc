// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/logging/log_text.h"

#include <fmt/format.h>

#include "common/base/control_characters.h"
#include "common/config/mask_secrets.h"

namespace castellan::node {
namespace {

constexpr size_t word_bytes_max = 512;  // a topic's name has 249 at most, and a path has one in it
constexpr size_t message_bytes_max = 2048;

std::string without_middle(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  const auto character_start = [text](size_t at) {
    for (int back = 0; back < 3 && (text[at] & 0xc0) == 0x80; ++back) --at;
    return at;
  };
  const size_t head = character_start(bytes_max / 2), tail = character_start(text.size() - bytes_max / 4);
  return fmt::format("{}[...{} bytes...]{}", text.substr(0, head), tail - head, text.substr(tail));
}

}  // namespace

std::string safe_log_text(std::string_view message) {
  // Shortened before it is escaped as well, which bounds the work.
  std::string escaped =
      escape_control_characters(without_middle(config::mask_secrets(message), 64 * message_bytes_max));
  if (escaped.size() <= word_bytes_max) return escaped;
  std::string out;
  for (std::string_view rest = escaped; !rest.empty();) {
    const std::string_view word = rest.substr(0, std::min(rest.find(' '), rest.size() - 1) + 1);
    out += without_middle(word, word_bytes_max);
    rest.remove_prefix(word.size());
  }
  return without_middle(out, message_bytes_max);
}

}  // namespace castellan::node
