// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/java_compat/pattern_syntax.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "common/base/latin1.h"
#include "common/base/words.h"

namespace castellan::java_compat {
namespace {

// Java's POSIX classes are ASCII only, as PCRE2's are.
constexpr std::string_view posix_classes[] = {"Lower", "Upper", "ASCII", "Alpha", "Digit",  "Alnum", "Punct",
                                              "Graph", "Print", "Blank", "Cntrl", "XDigit", "Space"};
// Names that PCRE2 spells otherwise.
constexpr std::pair<std::string_view, std::string_view> unicode_classes[] = {{"javaLowerCase", "Lowercase"},
                                                                             {"javaUpperCase", "Uppercase"},
                                                                             {"javaLetter", "L"},
                                                                             {"IsLetter", "L"},
                                                                             {"javaDigit", "Nd"},
                                                                             {"javaAlphabetic", "Alphabetic"},
                                                                             {"IsDigit", "Nd"},
                                                                             {"IsPunctuation", "P"},
                                                                             {"IsControl", "Cc"},
                                                                             {"IsAlpha", "Alphabetic"},
                                                                             {"LC", "L&"}};

// One element of a character class, as PCRE2 writes it between brackets.
struct ClassItem {
  std::string text;
  bool is_set = false;  // such as \w: it cannot be one end of a range
};

class JavaPatternReader {
 public:
  explicit JavaPatternReader(std::string_view text) : rest_(text) {}

  Result<std::string> whole() {
    std::string out;
    while (!rest_.empty()) {
      if (words::skip(rest_, "\\Q")) {
        out += fmt::format("\\Q{}\\E", quoted());
      } else if (words::skip(rest_, "[")) {
        TRY(const std::string set, character_class(0));
        out += set;
      } else if (words::skip(rest_, "\\")) {
        TRY(const ClassItem item, escape());
        out += item.text.starts_with('[') ? '[' + item.text + ']' : item.text;
      } else if (words::skip(rest_, "(?")) {
        TRY(const std::string letters, flags());
        out += "(?" + letters;
      } else {
        out += take(rest_.starts_with('#') && has_comments_ ? rest_.find('\n') : 1);
      }
    }
    return out;
  }

 private:
  static std::unexpected<Error> refuse(std::string_view why) { return fail(ErrorCode::INVALID_CONFIG, "{}", why); }

  std::string take(size_t size) {
    std::string taken(rest_.substr(0, size));
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::string take_through(char last) { return take(rest_.contains(last) ? rest_.find(last) + 1 : rest_.size()); }

  // After \Q.
  std::string quoted() {
    std::string text = take(rest_.find("\\E"));
    words::skip(rest_, "\\E");
    return text;
  }

  // After "(?". PCRE2 always folds the case of all alphabets, and ends lines at \n alone.
  Result<std::string> flags() {
    const size_t end = rest_.find_first_not_of("idmsuxU-");
    if (end == rest_.npos || (rest_[end] != ')' && rest_[end] != ':')) return "";
    std::string letters = take(end);
    if (letters.contains('U')) return refuse("the flag U is not supported; name the classes, as in \\p{L}");
    if (letters.contains('x')) has_comments_ = letters.find('x') < letters.find('-');
    std::erase_if(letters, [](char c) { return c == 'u' || c == 'd'; });
    return letters;
  }

  std::optional<uint32_t> number(size_t digits, int base) {
    uint32_t code = 0;
    const std::string text = take(digits);
    const char* end = text.data() + text.size();
    if (digits == 0 || text.size() < digits || std::from_chars(text.data(), end, code, base).ptr != end) return {};
    return code;
  }

  static Result<ClassItem> code_point(std::optional<uint32_t> code) {
    if (!code) return refuse("an escape lacks its digits");
    return ClassItem{fmt::format("\\x{{{:x}}}", *code)};
  }

  // After \u.
  Result<ClassItem> utf16_escape() {
    const auto high = number(4, 16);
    if (!high || *high < 0xd800 || *high >= 0xdc00 || !words::skip(rest_, "\\u")) return code_point(high);
    const auto low = number(4, 16);
    if (!low || *low < 0xdc00 || *low >= 0xe000) return refuse("a surrogate lacks its second half");
    return code_point(0x10000 + ((*high - 0xd800) << 10) + (*low - 0xdc00));
  }

  // After \p or \P.
  Result<ClassItem> named_class(char letter) {
    const std::string braced = rest_.starts_with('{') ? take_through('}') : '{' + take(1) + '}';
    if (!braced.ends_with('}')) return refuse("the name of a class lacks its }");
    std::string_view name = std::string_view(braced).substr(1, braced.size() - 2);
    if (std::ranges::contains(posix_classes, name))
      return ClassItem{fmt::format("[:{}{}:]", letter == 'P' ? "^" : "", words::lower_case(name)), true};
    for (const auto& [java, pcre] : unicode_classes) {
      if (name == java) name = pcre;
    }
    for (const char* prefix : {"Is", "general_category=", "gc="}) words::skip(name, prefix);
    return ClassItem{fmt::format("\\{}{{{}}}", letter, name), true};  // PCRE2 refuses the names that it lacks
  }

  // After a backslash.
  Result<ClassItem> escape() {
    if (rest_.empty()) return refuse("it ends with a backslash");
    const char letter = take(1).front();
    if (letter == 'u') return utf16_escape();
    if (letter == 'p' || letter == 'P') return named_class(letter);
    if (letter == '0') {
      const size_t digits_max = !rest_.empty() && rest_.front() <= '3' ? 3 : 2;
      return code_point(number(std::min({rest_.find_first_not_of("01234567"), rest_.size(), digits_max}), 8));
    }
    std::string text{'\\', letter};
    if (letter == 'x') text += rest_.starts_with('{') ? take_through('}') : take(2);
    if (letter == 'c') text += take(1);
    while (!rest_.empty() && (rest_.front() & 0xc0) == 0x80) text += take(1);
    return ClassItem{text, std::string_view("dDsSwWhHvV").contains(letter)};
  }

  static std::string literal(std::string_view text) {
    std::string escaped;
    for (const char c : text) {
      if (std::ispunct(static_cast<unsigned char>(c))) escaped += '\\';
      escaped += c;
    }
    return escaped;
  }

  Result<ClassItem> class_item() {
    if (has_comments_ && (std::isspace(static_cast<unsigned char>(rest_.front())) || rest_.front() == '#'))
      return refuse("with the flag x, a space or # in a character class needs a backslash");
    if (words::skip(rest_, "\\Q")) return ClassItem{literal(quoted())};
    if (words::skip(rest_, "\\")) return escape();
    return ClassItem{literal(take(std::max<size_t>(utf8_character_size(rest_), 1)))};
  }

  // A hyphen makes a range only between two characters.
  Result<std::string> item_or_range() {
    TRY(const ClassItem first, class_item());
    if (first.is_set || rest_.size() < 2 || rest_[0] != '-' || rest_[1] == '[' || rest_[1] == ']') return first.text;
    take(1);
    TRY(const ClassItem last, class_item());
    if (last.is_set) return refuse("a range ends with a class");
    return first.text + '-' + last.text;
  }

  // Up to && or ], as an expression that matches one character; empty if there is nothing.
  Result<std::string> class_union(int depth, bool is_first) {
    std::string items;
    std::vector<std::string> alternatives;
    for (; !rest_.starts_with("&&") && (is_first || !rest_.starts_with(']')); is_first = false) {
      if (rest_.empty()) return refuse("a character class lacks its ]");
      if (words::skip(rest_, "[")) {
        TRY(alternatives.emplace_back(), character_class(depth + 1));
        if (rest_.starts_with('&') && !rest_.starts_with("&&"))
          return refuse("a & after a nested class needs a backslash");
      } else {
        TRY(const std::string item, item_or_range());
        items += item;
      }
    }
    if (!items.empty()) alternatives.push_back('[' + items + ']');
    if (alternatives.size() < 2) return alternatives.empty() ? "" : alternatives.front();
    return fmt::format("(?>{})", fmt::join(alternatives, "|"));
  }

  // After [. PCRE2 has neither nested classes nor intersections, so they become groups and lookaheads.
  Result<std::string> character_class(int depth) {
    constexpr int depth_max = 32;
    if (depth > depth_max) return refuse("its character classes are nested too deep");
    const bool negated = words::skip(rest_, "^");
    TRY(std::string set, class_union(depth, true));
    while (words::skip(rest_, "&&")) {
      TRY(const std::string other, rest_.starts_with('&') ? std::string() : class_union(depth, false));
      // What Java makes of these depends on its version.
      if (set.empty() || other.empty()) return refuse("&& needs a class on each side");
      set = fmt::format("(?:(?={}){})", set, other);
    }
    take(1);
    if (!negated) return set;
    const bool is_simple = set.starts_with('[') && !set.starts_with("[^");
    return is_simple ? "[^" + set.substr(1) : fmt::format("(?:(?!{})(?s:.))", set);
  }

  std::string_view rest_;
  bool has_comments_ = false;
};

}  // namespace

Result<std::string> to_pcre_syntax(std::string_view java) { return JavaPatternReader(java).whole(); }

}  // namespace castellan::java_compat
