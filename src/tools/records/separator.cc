// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <re2/re2.h>

#include "tools/exceptions.h"
#include "tools/records/separator.h"

namespace castellan::cli::records {

struct Separator::Compiled : RE2 {
  using RE2::RE2;
};

Result<Separator> Separator::compile(const std::string& expression) {
  Separator separator;
  separator.compiled_ = std::make_shared<Compiled>(expression, RE2::Quiet);
  if (!separator.compiled_->ok())
    return mistake("{} is an invalid regex: {}", expression, separator.compiled_->error());
  return separator;
}

void Separator::cut(std::string_view text, std::vector<std::string_view>& pieces) const {
  pieces.clear();
  const char* begin = text.begin();
  const re2::StringPiece all(text.data(), text.size());  // With Debian 13's RE2, a string_view does not convert.
  re2::StringPiece match;
  for (size_t from = 0; from < text.size() && compiled_->Match(all, from, text.size(), RE2::UNANCHORED, &match, 1);) {
    from = static_cast<size_t>(match.end() - text.begin()) + (match.empty() ? 1 : 0);
    if (match.end() != begin) pieces.emplace_back(std::exchange(begin, match.end()), match.begin());
  }
  pieces.emplace_back(begin, text.end());
}

}  // namespace castellan::cli::records
