// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/usage/point_in_time.h"

#include <re2/re2.h>

#include "common/base/parse_number.h"
#include "tools/exceptions.h"
#include "tools/groups/reset_inputs.h"
#include "tools/usage/quantities.h"

namespace castellan::cli::usage {

Result<int64_t> parse_point_in_time(const std::string& text, int64_t now) {
  if (const auto number = parse_number<int64_t>(text)) {
    if (*number < 0) return mistake("'{}' is before 1970", text);
    if (text.size() == 10) return mistake("'{0}' looks like seconds since 1970. Give milliseconds: {0}000", text);
    if (*number > 0 && text.size() < 10)
      return mistake("'{0}' as milliseconds is in January 1970. Give an age such as {0}m, or a date such as 2026-01-31",
                     text);
    return *number;
  }
  if (const auto age = parse_long_time(text, std::chrono::milliseconds(1))) return std::max<int64_t>(0, now - *age);
  const RE2 form(R"((\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d{1,3})\d*)?)?(Z|[+-][\d:]+)?)?)");
  std::string date, clock, second, fraction, zone;
  if (RE2::FullMatch(text, form, &date, &clock, &second, &fraction, &zone)) {
    const auto time = admin::parse_datetime(
        fmt::format("{}T{}:{:0<2}.{:0<3}{}", date, clock.empty() ? "00:00" : clock, second, fraction, zone));
    if (time) return std::max<int64_t>(0, *time);
  }
  return mistake(
      "'{}' is not a time. Give an age such as 10m, a date such as 2026-01-31 or 2026-01-31T12:00:00+01:00, or "
      "milliseconds since 1970",
      text);
}

}  // namespace castellan::cli::usage
