// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/properties.h"

#include "common/base/latin1.h"
#include "common/base/words.h"
#include "common/config/loggable_key.h"
#include "common/config/synonyms.h"
#include "common/config/table.h"

namespace castellan::config {
namespace {

bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

void append_utf8(std::string& out, uint32_t code) {
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += static_cast<char>(0xc0 | code >> 6);
    out += static_cast<char>(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    out += static_cast<char>(0xe0 | code >> 12);
    out += static_cast<char>(0x80 | (code >> 6 & 0x3f));
    out += static_cast<char>(0x80 | (code & 0x3f));
  } else {
    out += static_cast<char>(0xf0 | code >> 18);
    out += static_cast<char>(0x80 | (code >> 12 & 0x3f));
    out += static_cast<char>(0x80 | (code >> 6 & 0x3f));
    out += static_cast<char>(0x80 | (code & 0x3f));
  }
}

// The four hexadecimal digits at text[at].
std::optional<uint32_t> parse_hex4(std::string_view text, size_t at) {
  if (at + 4 > text.size()) return std::nullopt;
  uint32_t code = 0;
  for (char c : text.substr(at, 4)) {
    int digit = c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
    if (digit < 0) return std::nullopt;
    code = code * 16 + digit;
  }
  return code;
}

struct LogicalLine {
  size_t number = 0;  // of its first line in the file, from 1
  std::string text;
  std::string_view joined_secret;  // the key of a secret setting that one of its later lines starts with
};

bool is_secret_key(std::string_view name) {
  const Key* key = find_key(Scope::broker, broker_synonyms(name).back());
  return key != nullptr && key->sensitive();
}

// The name of a secret setting that stands in the value with a value of its own, or nothing. A provider's reference,
// ${file:/path:ssl.key.password}, is no such setting.
std::string_view secret_setting_in(std::string_view value) {
  for (const Key& key : keys_of(Scope::broker)) {
    for (size_t at = key.sensitive() ? value.find(key.name) : value.npos; at != value.npos; at = value.find(key.name, at + 1)) {
      const std::string_view before = value.substr(0, at), rest = value.substr(at + key.name.size());
      const size_t reference = before.rfind("${");
      const bool is_in_reference = reference != before.npos && !before.substr(reference).contains('}');
      if (!is_in_reference && rest.size() > 1 && (is_blank(rest[0]) || rest[0] == '=' || rest[0] == ':')) return key.name;
    }
  }
  return {};
}

// Joins lines whose end is escaped, drops comments and empty lines. A logical line keeps its escapes.
std::vector<LogicalLine> logical_lines(std::string_view text) {
  std::vector<LogicalLine> lines;
  size_t number = 0, first_number = 0;
  std::string current;
  std::string_view joined_secret;
  bool continued = false;
  size_t at = 0;
  while (at < text.size() || continued) {
    size_t end = text.find_first_of("\r\n", at);
    if (end == std::string_view::npos) end = text.size();
    std::string_view line = text.substr(std::min(at, text.size()), end - std::min(at, text.size()));
    at = end + (end + 1 < text.size() && text[end] == '\r' && text[end + 1] == '\n' ? 2 : 1);
    ++number;
    if (!continued) first_number = number;
    if (!continued) words::skip(line, "\xef\xbb\xbf");  // a byte order mark; concatenated files have it on later lines too
    while (!line.empty() && is_blank(line.front())) line.remove_prefix(1);
    if (!continued && (line.empty() || line.front() == '#' || line.front() == '!')) continue;
    if (const auto word = line.substr(0, line.find_first_of(" \t\f=:")); continued && is_secret_key(word)) joined_secret = word;
    size_t backslashes = 0;
    while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') ++backslashes;
    continued = backslashes % 2 == 1 && at <= text.size();
    if (backslashes % 2 == 1) line.remove_suffix(1);
    current += line;
    if (!continued) {
      // Line by line, so that a Latin-1 comment does not change the meaning of a UTF-8 value.
      lines.push_back({first_number, is_valid_utf8(current) ? std::move(current) : latin1_to_utf8(current), joined_secret});
      joined_secret = {};
      current.clear();
    }
  }
  return lines;
}

// None for a malformed \uXXXX.
std::optional<std::string> unescape(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      out += text[i];
      continue;
    }
    if (++i == text.size()) break;
    switch (text[i]) {
      case 't': out += '\t'; break;
      case 'n': out += '\n'; break;
      case 'r': out += '\r'; break;
      case 'f': out += '\f'; break;
      case 'u': {
        auto code = parse_hex4(text, i + 1);
        if (!code) return std::nullopt;
        i += 4;
        if (*code >= 0xd800 && *code < 0xdc00 && text.substr(i + 1, 2) == "\\u") {
          auto low = parse_hex4(text, i + 3);
          if (low && *low >= 0xdc00 && *low < 0xe000) {
            *code = 0x10000 + ((*code - 0xd800) << 10) + (*low - 0xdc00);
            i += 6;
          }
        }
        append_utf8(out, *code);
        break;
      }
      default: out += text[i];
    }
  }
  return out;
}

}  // namespace

Result<ConfigMap> parse_properties(std::string_view text, std::string_view name) {
  if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") || text.substr(0, 2).contains('\0')) {
    return fail(ErrorCode::INVALID_CONFIG, "{}: the file is UTF-16 or binary; save it as UTF-8", name);
  }
  ConfigMap map;
  for (const auto& [number, line, joined_secret] : logical_lines(text)) {
    size_t end = 0;  // of the key: the first blank, '=' or ':' that is not escaped
    while (end < line.size() && !is_blank(line[end]) && line[end] != '=' && line[end] != ':') end += line[end] == '\\' ? 2 : 1;
    end = std::min(end, line.size());
    size_t value = end;
    while (value < line.size() && is_blank(line[value])) ++value;
    if (value < line.size() && (line[value] == '=' || line[value] == ':')) ++value;
    while (value < line.size() && is_blank(line[value])) ++value;
    auto key = unescape(std::string_view(line).substr(0, end));
    auto text_of_value = unescape(std::string_view(line).substr(value));
    if (!key || !text_of_value) {  // the line is not quoted: it may hold a password
      return fail(ErrorCode::INVALID_CONFIG, "{}, line {}: malformed \\uxxxx in {}: four hexadecimal digits have to follow. Write a backslash as \\\\", name, number,
                  key ? "the value of " + loggable_key(*key) : "the key");
    }
    // Messages and DescribeConfigs show the values of other settings. JAAS options may have the names of settings.
    if (!joined_secret.empty() && !is_secret_key(*key) && !key->contains("jaas")) {
      return fail(ErrorCode::INVALID_CONFIG, "{}, line {}: a backslash at the end of a line makes {}=[hidden] part of the value of {}. Remove the backslash", name, number,
                  loggable_key(joined_secret), loggable_key(*key));
    }
    const Key* known = find_key(Scope::broker, broker_synonyms(*key).back());
    if (const auto appended = known && !known->sensitive() ? secret_setting_in(*text_of_value) : ""; !appended.empty()) {
      return fail(ErrorCode::INVALID_CONFIG, "{}, line {}: {}=[hidden] is part of the value of {}. Begin a new line before it", name, number, appended, loggable_key(*key));
    }
    map.insert_or_assign(std::move(*key), std::move(*text_of_value));
  }
  return map;
}

std::string format_property(std::string_view key, std::string_view value) {
  std::string out;
  auto append = [&out](std::string_view text, bool is_key) {
    for (size_t i = 0; i < text.size(); ++i) {
      switch (text[i]) {
        case '\t': out += "\\t"; break;
        case '\n': out += "\\n"; break;
        case '\r': out += "\\r"; break;
        case '\f': out += "\\f"; break;
        case '\0': out += "\\u0000"; break;  // at its start, the file would be taken for UTF-16
        case ' ':
          if (is_key || i == 0) out += '\\';
          out += ' ';
          break;
        case '\\': case '=': case ':': case '#': case '!':
          out += '\\';
          [[fallthrough]];
        default: out += text[i];
      }
    }
  };
  if (words::skip(key, "\xef\xbb\xbf")) out += "\\ufeff";  // not a byte order mark
  append(key, true);
  out += '=';
  append(value, false);
  out += '\n';
  return out;
}

}  // namespace castellan::config
