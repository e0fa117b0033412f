// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/java_compat/pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "auth/java_compat/pattern_syntax.h"

namespace castellan::java_compat {
namespace {

constexpr uint32_t max_match_steps = 1'000'000;
constexpr uint32_t max_match_kib = 4096;
constexpr size_t max_replaced_bytes = 16 << 10;

PCRE2_SPTR units(std::string_view text) { return reinterpret_cast<PCRE2_SPTR>(text.empty() ? "" : text.data()); }

std::string pcre_text(int code) {
  PCRE2_UCHAR text[256] = {};
  pcre2_get_error_message(code, text, sizeof text);
  return reinterpret_cast<const char*>(text);
}

Result<std::shared_ptr<pcre2_code>> compiled(std::string_view expression) {
  const auto text = to_pcre_syntax(expression);
  if (!text)
    return fail(ErrorCode::INVALID_CONFIG, "{} is no regular expression: {}", expression, text.error().message);
  int error = 0;
  PCRE2_SIZE at = 0;
  pcre2_code* code =
      pcre2_compile(units(*text), text->size(), PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C, &error, &at, nullptr);
  if (!code) {
    return fail(ErrorCode::INVALID_CONFIG, "{} is no regular expression: {}{}", expression, pcre_text(error),
                *text == expression ? fmt::format(" at {}", at) : "");
  }
  return std::shared_ptr<pcre2_code>(code, pcre2_code_free);
}

pcre2_match_context* match_limits() {
  static pcre2_match_context* const limits = [] {
    pcre2_match_context* context = pcre2_match_context_create(nullptr);
    pcre2_set_match_limit(context, max_match_steps);
    pcre2_set_heap_limit(context, max_match_kib);
    return context;
  }();
  return limits;
}

Result<std::string> substituted(const pcre2_code* code, std::string_view text, std::string_view by, uint32_t options) {
  PCRE2_UCHAR out[max_replaced_bytes];
  PCRE2_SIZE size = sizeof out;
  const int result = pcre2_substitute(code, units(text), text.size(), 0, options | PCRE2_SUBSTITUTE_UNSET_EMPTY,
                                      nullptr, match_limits(), units(by), by.size(), out, &size);
  if (result < 0) return fail(ErrorCode::INVALID_CONFIG, "cannot replace by {}: {}", by, pcre_text(result));
  return std::string(reinterpret_cast<const char*>(out), size);
}

// Java takes as many digits behind a $ as name a group, and escapes with a backslash.
std::string in_pcre_form(std::string_view replacement, const pcre2_code& code) {
  uint32_t groups = 0;
  pcre2_pattern_info(&code, PCRE2_INFO_CAPTURECOUNT, &groups);
  const auto digit_at = [&](size_t at) {
    return at < replacement.size() && replacement[at] >= '0' && replacement[at] <= '9';
  };
  std::string form;
  for (size_t at = 0; at < replacement.size(); ++at) {
    if (replacement[at] == '\\' && at + 1 < replacement.size()) {
      ++at;
      form.append(replacement[at] == '$' ? 2 : 1, replacement[at]);
    } else if (replacement[at] == '$' && digit_at(at + 1)) {
      uint32_t group = replacement[++at] - '0';
      while (digit_at(at + 1) && group * 10 + (replacement[at + 1] - '0') <= groups)
        group = group * 10 + (replacement[++at] - '0');
      form += group <= groups ? fmt::format("${{{}}}", group) : fmt::format("$${}", group);
    } else {
      form += replacement[at];
    }
  }
  return form;
}

}  // namespace

Result<Pattern> Pattern::compile(std::string_view expression) {
  Pattern pattern;
  TRY(pattern.code_, compiled(expression));
  return pattern;
}

Result<bool> Pattern::matches(std::string_view text) const {
  pcre2_match_data* data = pcre2_match_data_create(1, nullptr);
  const int result =
      pcre2_match(code_.get(), units(text), text.size(), 0, PCRE2_ANCHORED | PCRE2_ENDANCHORED, data, match_limits());
  pcre2_match_data_free(data);
  if (result >= 0 || result == PCRE2_ERROR_NOMATCH) return result >= 0;
  return fail(ErrorCode::INVALID_CONFIG, "a regular expression cannot be applied: {}", pcre_text(result));
}

Result<std::string> Pattern::replace(std::string_view text, std::string_view replacement, bool all) const {
  return substituted(code_.get(), text, in_pcre_form(replacement, *code_), all ? PCRE2_SUBSTITUTE_GLOBAL : 0);
}

Result<std::string> Pattern::replace_whole(std::string_view text, std::string_view replacement) const {
  return substituted(code_.get(), text, in_pcre_form(replacement, *code_), PCRE2_ANCHORED | PCRE2_ENDANCHORED);
}

Result<std::string> in_case(std::string_view text, char letter) {
  if (letter != 'L' && letter != 'U') return std::string(text);
  static const auto everything = *compiled("(?s).+");
  return substituted(everything.get(), text, letter == 'L' ? "\\L$0" : "\\U$0", PCRE2_SUBSTITUTE_EXTENDED);
}

}  // namespace castellan::java_compat
