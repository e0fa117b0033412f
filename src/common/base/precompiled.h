// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What nearly every file includes; compiled once. Includes nothing of ours, so an edit here is rare.

#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>  // It has fmt::join since fmt 11.

// fmt 9 has all its formatting compiled again in each file that calls format_to, or logs. common/base/precompiled.cc has it once.
#if FMT_VERSION / 10000 == 9
extern template void fmt::detail::vformat_to(fmt::detail::buffer<char>&, fmt::string_view, fmt::format_args, fmt::detail::locale_ref);
#endif
