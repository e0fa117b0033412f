// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/tls/names.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>

#include "common/base/trimmed.h"
#include "common/base/words.h"

namespace castellan::tls {
namespace {

constexpr std::pair<int, std::string_view> keywords[] = {
    {NID_commonName, "CN"},          {NID_countryName, "C"},      {NID_localityName, "L"},
    {NID_stateOrProvinceName, "ST"}, {NID_organizationName, "O"}, {NID_organizationalUnitName, "OU"},
    {NID_streetAddress, "STREET"},   {NID_domainComponent, "DC"}, {NID_userId, "UID"}};

std::string escaped_value(std::string_view value) {
  const size_t first = value.find_first_not_of(" \r"), last = value.find_last_not_of(" \r");
  std::string text;
  for (size_t at = 0; at < value.size(); ++at) {
    if (at < first || at > last || std::string_view(",=+<>#;\"\\").contains(value[at])) text += '\\';
    text += value[at] == '\0' ? "\\00" : value.substr(at, 1);
  }
  return text;
}

std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const auto* keyword = std::ranges::find(keywords, OBJ_obj2nid(type), &std::pair<int, std::string_view>::first);
  const bool known = keyword != std::end(keywords);
  char numbers[2048] = {};
  if (!known) OBJ_obj2txt(numbers, sizeof numbers, type, 1);
  std::string text = fmt::format("{}=", known ? keyword->second : numbers);
  constexpr auto strings =
      B_ASN1_PRINTABLESTRING | B_ASN1_T61STRING | B_ASN1_IA5STRING | B_ASN1_BMPSTRING | B_ASN1_UTF8STRING;
  unsigned char* bytes = nullptr;
  int size = known && (ASN1_tag2bit(ASN1_STRING_type(value)) & strings) ? ASN1_STRING_to_UTF8(&bytes, value) : -1;
  if (size >= 0) {
    text += escaped_value({reinterpret_cast<char*>(bytes), static_cast<size_t>(size)});
  } else {
    size = i2d_ASN1_PRINTABLE(value, &bytes);
    text += fmt::format("#{:02x}", fmt::join(bytes, bytes + std::max(size, 0), ""));
  }
  OPENSSL_free(bytes);
  return text;
}

// Up to a slash that has no backslash, and over it.
std::optional<std::string_view> take_to_slash(std::string_view& text) {
  for (size_t at = 0; at < text.size(); at += text[at] == '\\' ? 2 : 1) {
    if (text[at] == '/') return std::exchange(text, text.substr(at + 1)).substr(0, at);
  }
  return std::nullopt;
}

// Whether every match of the pattern begins with ^ and ends with $.
bool is_anchored(std::string_view pattern) {
  int depth = 0;
  bool is_in_class = false, ends_with_anchor = false;
  for (size_t at = 0; at < pattern.size(); at += pattern[at] == '\\' ? 2 : 1) {
    const char c = pattern[at];
    ends_with_anchor = c == '$';
    if (is_in_class || c == '[') is_in_class = c != ']';
    else if (c == '(' || c == ')') depth += c == '(' ? 1 : -1;
    else if (c == '|' && depth == 0) return false;
  }
  return pattern.starts_with('^') && ends_with_anchor;
}

}  // namespace

std::string distinguished_name(const X509_NAME* name) {
  std::vector<std::string> parts;
  for (int i = 0, last_set = -1; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    const int set = X509_NAME_ENTRY_set(entry);
    if (std::exchange(last_set, set) == set) parts.back() += '+' + attribute_text(entry);
    else parts.push_back(attribute_text(entry));
  }
  return fmt::format("{}", fmt::join(parts.rbegin(), parts.rend(), ","));
}

std::string subject_of(const X509* certificate) { return distinguished_name(X509_get_subject_name(certificate)); }

std::set<std::string> alternative_names(const X509* certificate) {
  const auto all =
      owned(static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
            GENERAL_NAMES_free);
  std::set<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    const auto out = owned(BIO_new(BIO_s_mem()), BIO_vfree);
    GENERAL_NAME_print(out.get(), sk_GENERAL_NAME_value(all.get(), i));
    char* text = nullptr;
    if (const long size = BIO_get_mem_data(out.get(), &text); size > 0) names.emplace(text, size);
  }
  return names;
}

WallTime good_until(const X509* certificate) {
  std::tm time{};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time);
  return {::timegm(&time) * 1000};
}

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  PrincipalRules rules;
  for (text = trimmed(text, blanks); !text.empty(); text = trimmed(text, blanks)) {
    if (words::skip(text, ",")) continue;
    const auto invalid = [rule = text] {
      return fail(ErrorCode::INVALID_CONFIG, "Invalid rule: `{}`. A rule is DEFAULT or RULE:pattern/replacement/[LU]",
                  rule);
    };
    Rule& rule = rules.rules_.emplace_back();
    if (words::skip(text, "RULE:")) {
      const auto pattern = take_to_slash(text), replacement = take_to_slash(text);
      if (!pattern || !replacement) return invalid();
      TRY(rule.pattern, java_compat::Pattern::compile(*pattern));
      if (!is_anchored(*pattern)) rules.unanchored_.emplace_back(*pattern);
      rule.replacement = *replacement;
      rule.letter_case = words::skip(text, "L") ? 'L' : words::skip(text, "U") ? 'U' : '\0';
    } else if (!words::skip(text, "DEFAULT")) {
      return invalid();
    }
    if (!text.empty() && !trimmed(text, blanks).starts_with(',')) return invalid();
  }
  return rules;
}

Result<std::string> PrincipalRules::apply(const std::string& name) const {
  for (const Rule& rule : rules_) {
    if (!rule.pattern) return name;
    TRY(const bool matches, rule.pattern->matches(name));
    if (!matches) continue;
    TRY(const auto user, rule.pattern->replace_whole(name, rule.replacement));
    return java_compat::in_case(user, rule.letter_case);
  }
  return fail(ErrorCode::INVALID_CONFIG, "no rule of ssl.principal.mapping.rules applies to {}",
              words::printable(name));
}

}  // namespace castellan::tls
