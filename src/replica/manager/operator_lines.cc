// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/operator_lines.h"

#include <spdlog/spdlog.h>

#include "log/log.h"

namespace castellan::store {

void OperatorLines::complain(std::string line) {
  if (auto admitted = complaints_.admit(clock_.monotonic(), std::move(line)); !admitted.empty())
    spdlog::error("{}", admitted);
}

void OperatorLines::warn(std::string line) {
  if (auto admitted = complaints_.admit(clock_.monotonic(), std::move(line)); !admitted.empty())
    spdlog::warn("{}", admitted);
}

void OperatorLines::print(const std::vector<log::Notice>& notices) {
  for (const auto& notice : notices) {
    if (notice.level == log::Notice::Level::error) {
      complain(notice.text);
      continue;
    }
    const auto level = notice.level == log::Notice::Level::info      ? spdlog::level::info
                       : notice.level == log::Notice::Level::warning ? spdlog::level::warn
                                                                     : spdlog::level::debug;
    spdlog::log(level, "{}", notice.text);
  }
}

}  // namespace castellan::store
