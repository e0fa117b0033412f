// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/log_word.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/config/mask_secrets.h"

namespace castellan::config {

std::string log_word(std::string_view text) {
  constexpr size_t max_bytes = 300;
  std::string word = mask_secrets(text.substr(0, max_bytes));
  if (text.size() > max_bytes) word += "...";
  const auto is_special = [](char c) { return c == '"' || c == '\'' || c == '\\'; };
  const auto needs_quotes = [&](char c) { return static_cast<unsigned char>(c) <= ' ' || is_special(c); };
  constexpr std::string_view pem_label_end = "KEY-----";
  if (!word.empty() && std::ranges::none_of(word, needs_quotes) && !word.contains(pem_label_end)) return word;
  std::string quoted = "\"";
  for (const char c : word) {
    if (is_special(c) || (c == '-' && quoted.ends_with("KEY----"))) quoted += '\\';
    quoted += c;
  }
  // NAME= before the closing quote would read as the start of a quoted secret.
  return quoted + (word.ends_with('=') ? " \"" : "\"");
}

std::string requester_text(std::string_view principal, std::string_view host) {
  if (principal.empty()) return "this node";
  if (host.starts_with('/')) host.remove_prefix(1);
  return fmt::format("{} from {}", log_word(principal), host);
}

}  // namespace castellan::config
