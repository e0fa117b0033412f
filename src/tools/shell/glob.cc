// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/glob.h"

#include <string>

namespace castellan::cli {
namespace {

// Where the `}` of the group that begins at `open` is; npos when there is none, or another group begins before it.
size_t group_end(std::string_view pattern, size_t open) {
  for (size_t i = open + 1; i < pattern.size(); ++i) {
    if (pattern[i] == '\\') ++i;
    else if (pattern[i] == '{') return std::string_view::npos;
    else if (pattern[i] == '}') return i;
  }
  return std::string_view::npos;
}

}  // namespace

bool is_glob(std::string_view part) {
  bool found = false;
  for (size_t i = 0; i < part.size(); ++i) {
    if (part[i] == '\\') {
      ++i;
    } else if (part[i] == '{') {
      const size_t end = group_end(part, i);
      if (end == std::string_view::npos) return false;
      found = true;
      i = end;
    } else {
      found |= part[i] == '*' || part[i] == '?';
    }
  }
  return found;
}

bool glob_matches(std::string_view pattern, std::string_view name) {
  if (pattern.empty()) return name.empty();
  const std::string_view rest = pattern.substr(1);
  switch (pattern[0]) {
    case '*':
      for (size_t i = 0; i <= name.size(); ++i) {
        if (glob_matches(rest, name.substr(i))) return true;
      }
      return false;
    case '?': return !name.empty() && glob_matches(rest, name.substr(1));
    case '{': {
      const size_t end = group_end(pattern, 0);
      if (end == std::string_view::npos) break;
      const std::string behind(pattern.substr(end + 1));
      for (size_t from = 1; from <= end;) {
        size_t to = from;
        while (to < end && pattern[to] != ',') to += pattern[to] == '\\' ? 2 : 1;
        to = std::min(to, end);
        if (glob_matches(std::string(pattern.substr(from, to - from)) + behind, name)) return true;
        from = to + 1;
      }
      return false;
    }
    case '\\':
      if (!rest.empty()) return !name.empty() && name[0] == rest[0] && glob_matches(rest.substr(1), name.substr(1));
      break;
    default: break;
  }
  return !name.empty() && name[0] == pattern[0] && glob_matches(rest, name.substr(1));
}

}  // namespace castellan::cli
