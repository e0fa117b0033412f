// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/mask_secrets.h"

#include <algorithm>

#include "common/base/words.h"

namespace castellan::config {
namespace {

// Whether the text ends with the name of a secret setting or JAAS option.
bool ends_with_secret_name(std::string_view text) {
  constexpr size_t name_size_max = 128;
  const std::string tail = words::lower_case(text.substr(text.size() - std::min(text.size(), name_size_max)));
  const std::string_view name =
      std::string_view(tail).substr(tail.find_last_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") + 1);
  const auto ends_with = [name](std::string_view end) { return name.ends_with(end); };
  constexpr std::string_view ends[] = {"password",   "passwords",     "passphrase",        "secret",
                                       "secret.key", "access.key.id", "secret.access.key", "session.token"};
  return name.starts_with("user_") || std::ranges::any_of(ends, ends_with);
}

// Returns the size of the quoted string or the word that the text begins with.
size_t leading_value_size(std::string_view text) {
  if (!text.starts_with('"') && !text.starts_with('\'')) return std::min(text.find_first_of(" \n"), text.size());
  size_t at = 1;
  while (at < text.size() && text[at] != text.front()) at += text[at] == '\\' ? 2 : 1;
  return std::min(at + 1, text.size());
}

std::string mask_private_keys(std::string_view text) {
  constexpr std::string_view label_end = "PRIVATE KEY-----";
  std::string out;
  for (size_t at = text.find(label_end); at != text.npos; at = text.find(label_end)) {
    out += text.substr(0, at + label_end.size());
    out += "[hidden]";
    const size_t end = text.find(label_end, at + label_end.size());
    text.remove_prefix(end == text.npos ? text.size() : end + label_end.size());
  }
  return out += text;
}

}  // namespace

std::string mask_secrets(std::string_view message) {
  std::string out;
  for (size_t at = message.find('='); at != message.npos; at = message.find('=')) {
    const std::string_view name = message.substr(0, at);
    const size_t name_end = name.find_last_not_of(" \t") + 1;
    const bool is_secret = ends_with_secret_name(name.substr(0, name_end));
    // A properties file may have blanks around the sign. log_word() puts one between a last sign and its closing quote.
    const bool ends_word = message.substr(at).starts_with("= \" ") || message.substr(at) == "= \"";
    const size_t value_at = ends_word ? at + 1 : std::min(message.find_first_not_of(" \t", at + 1), message.size());
    out += message.substr(0, value_at);
    message.remove_prefix(value_at);
    const size_t size = leading_value_size(is_secret ? message : "");
    if (size == 0 || message.starts_with("...")) continue;  // three dots stand for a value in a usage text
    out += "[hidden]";
    message.remove_prefix(size);
  }
  return mask_private_keys(out += message);
}

}  // namespace castellan::config
