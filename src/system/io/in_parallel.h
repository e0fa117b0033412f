// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Spreads a loop over several threads, and waits for them.
//
// Any thread that may block. If a thread cannot start, the others do its work.

#pragma once

#include <functional>
#include <string_view>

namespace castellan::io {

// Calls `work` once for each index below `count`. The caller is one of the `threads`. The others are named NAME-N.
void for_each_in_parallel(size_t count, size_t threads, std::string_view name, const std::function<void(size_t)>& work);

}  // namespace castellan::io
