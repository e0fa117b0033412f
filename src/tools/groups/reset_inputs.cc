// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/groups/reset_inputs.h"

#include <algorithm>

#include <re2/re2.h>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "tools/admin_connection.h"
#include "tools/exceptions.h"
#include "tools/json.h"

namespace castellan::cli::admin {
namespace {

Names csv_fields(std::string_view line) {
  Names fields(1);
  bool quoted = false;
  for (size_t i = 0; i < line.size(); ++i) {
    if (quoted && line.substr(i).starts_with("\"\"")) fields.back() += line[i++];
    else if (line[i] == '"') quoted = !quoted;
    else if (line[i] == ',' && !quoted) fields.emplace_back();
    else fields.back() += line[i];
  }
  return quoted ? Names() : fields;
}

}  // namespace

Result<int64_t> parse_datetime(const std::string& text) {
  using namespace std::chrono;
  if (!text.contains('T'))
    return mistake(
        "java.text.ParseException: Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  // As in Java, what stands behind the dot is a number of milliseconds, however many zeros it begins with.
  const RE2 form(R"(\s*(\d{1,4})-(\d\d?)-(\d\d?)T(\d\d?):(\d\d?):(\d\d?)\.0*(\d{1,3}))"
                 R"((?:(?:Z|([+-])([01]\d|2[0-3])(?::?([0-5]\d))?)(?:\[[^\]]+\])?)?\s*)");
  int years_given = 0, month_given = 0, day_given = 0, hour = 0, minute = 0, second = 0, millisecond = 0;
  std::string sign, zone_hours, zone_minutes;
  const bool matches = RE2::FullMatch(text, form, &years_given, &month_given, &day_given, &hour, &minute, &second,
                                      &millisecond, &sign, &zone_hours, &zone_minutes);
  const year_month_day date = year(years_given) / month_given / day_given;
  if (!matches || !date.ok() || hour > 23 || minute > 59 || second > 59) {
    return mistake("java.text.ParseException: Unparseable date: \"{}{}\"", text,
                   text.find_first_of("+-Z", text.find('T')) == std::string::npos ? "Z" : "");
  }
  const auto zone =
      (hours(integer(zone_hours).value_or(0)) + minutes(integer(zone_minutes).value_or(0))) * (sign == "-" ? -1 : 1);
  return (sys_days(date).time_since_epoch() + hours(hour) + minutes(minute) + seconds(second) +
          milliseconds(millisecond) - zone)
      .count();
}

Result<int64_t> parse_duration(const std::string& text) {
  const RE2 form(R"((?i)([+-]?)P(?:([+-]?\d+)D)?(?:T(?:([+-]?\d+)H)?(?:([+-]?\d+)M)?(?:([+-]?\d+[.,]?\d*)S)?)?)");
  std::string sign, days, hours, minutes, seconds;
  const bool matches = RE2::FullMatch(text, form, &sign, &days, &hours, &minutes, &seconds);
  std::ranges::replace(seconds, ',', '.');
  const auto number = [](const std::string& digits) { return std::strtod(digits.c_str(), nullptr); };
  const double total = (((number(days) * 24 + number(hours)) * 60 + number(minutes)) * 60 + number(seconds)) * 1000;
  if (!matches || std::string_view("PpTt").contains(text.back()) || !(std::abs(total) < 1e18))
    return mistake("Text cannot be parsed to a Duration");
  return static_cast<int64_t>(sign == "-" ? -total : total);
}

Result<std::map<std::string, Offsets>> read_offsets_csv(const std::string& path,
                                                        const std::optional<std::string>& only_group) {
  TRY(const std::string text, read_text_file(path));
  std::map<std::string, Offsets> groups;
  size_t number = 0;
  for (const std::string& line : split(text, text.contains('\n') ? '\n' : '\r')) {
    ++number;
    if (trimmed(line, " \t\r,").empty()) continue;
    Names fields = csv_fields(trimmed(line, "\r"));
    if (fields.size() > 3 && trimmed(fields.back()).empty()) fields.pop_back();  // a comma at the end
    if (only_group && fields.size() == 3) fields.insert(fields.begin(), *only_group);
    if (fields.size() != 4) fields.assign(4, "");
    const auto index = parse_number<int32_t>(trimmed(fields[2]));
    const auto offset = parse_number<int64_t>(trimmed(fields[3]));
    if (!index || !offset)
      return mistake("line {} of {} is not {}TOPIC,PARTITION,OFFSET, with commas and whole numbers: {}", number, path,
                     only_group ? "" : "GROUP,", Json(line.substr(0, 80)).text());
    if (*offset < 0)
      return fail(ErrorCode::OFFSET_OUT_OF_RANGE, "Invalid negative offset: line {} of {}", number, path);
    groups[fields[0]][{std::string(trimmed(fields[1])), *index}] = *offset;
  }
  return groups;
}

std::string csv_field(const std::string& text) {
  constexpr size_t unquoted_max = 24;
  if (text.size() <= unquoted_max && std::ranges::all_of(text, [](unsigned char c) { return c > ','; })) return text;
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

}  // namespace castellan::cli::admin
