// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <ctime>

#include "tools/exceptions.h"
#include "tools/records/date_format.h"

namespace castellan::cli::records {

namespace {

std::string by_strftime(const char* format, const std::tm& time) {
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, &time)};
}

std::optional<std::string> date_field(char letter, size_t width, const std::tm& time, int millisecond) {
  const auto number = [width](int value) { return fmt::format("{:0{}}", value, width); };
  switch (letter) {
    case 'G': return "AD";
    case 'y':
    case 'Y': return number(width == 2 ? time.tm_year % 100 : time.tm_year + 1900);
    case 'M':
    case 'L': return width < 3 ? number(time.tm_mon + 1) : by_strftime(width == 3 ? "%b" : "%B", time);
    case 'w': return number((time.tm_yday - time.tm_wday + 13) / 7);
    case 'W': return number((time.tm_mday - time.tm_wday + 12) / 7);
    case 'D': return number(time.tm_yday + 1);
    case 'd': return number(time.tm_mday);
    case 'F': return number((time.tm_mday + 6) / 7);
    case 'E': return by_strftime(width < 4 ? "%a" : "%A", time);
    case 'u': return number((time.tm_wday + 6) % 7 + 1);
    case 'a': return by_strftime("%p", time);
    case 'H': return number(time.tm_hour);
    case 'k': return number((time.tm_hour + 23) % 24 + 1);
    case 'K': return number(time.tm_hour % 12);
    case 'h': return number((time.tm_hour + 11) % 12 + 1);
    case 'm': return number(time.tm_min);
    case 's': return number(time.tm_sec);
    case 'S': return number(millisecond);
    case 'z': return by_strftime("%Z", time);
    case 'Z': return by_strftime("%z", time);
    case 'X':
      return time.tm_gmtoff == 0 ? "Z" : by_strftime("%z", time).insert(3, width > 2 ? ":" : "").substr(0, 3 * width);
    default: return std::nullopt;
  }
}

}  // namespace

Result<std::string> format_date(std::string_view pattern, int64_t time) {
  const std::time_t seconds = time / 1000;
  std::tm local{};
  ::localtime_r(&seconds, &local);
  std::string text;
  bool quoted = false;
  while (!pattern.empty()) {
    const char letter = pattern.front();
    const size_t width = std::min(pattern.find_first_not_of(letter), pattern.size());
    pattern.remove_prefix(width);
    if (letter == '\'') {
      text.append(width / 2, letter);
      quoted ^= width % 2 == 1;
    } else if (quoted || std::isalpha(static_cast<unsigned char>(letter)) == 0) {
      text.append(width, letter);
    } else if (const auto field = date_field(letter, width, local, static_cast<int>(time % 1000))) {
      text += *field;
    } else {
      return mistake("Illegal pattern character '{}'", letter);
    }
  }
  if (quoted) return mistake("Unterminated quote");
  return text;
}

std::string log_time(int64_t time) { return format_date("yyyy-MM-dd HH:mm:ss,SSS", time).value_or(""); }

}  // namespace castellan::cli::records
