// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/in_parallel.h"

#include <fmt/format.h>

#include <atomic>
#include <system_error>
#include <thread>
#include <vector>

#include "common/base/crash.h"

namespace castellan::io {

void for_each_in_parallel(size_t count, size_t threads, std::string_view name,
                          const std::function<void(size_t)>& work) {
  std::atomic<size_t> next = 0;
  const auto take_all = [&] {
    for (size_t index = next++; index < count; index = next++) work(index);
  };
  std::vector<std::jthread> others;
  for (size_t number = 1; number < std::min(threads, count); ++number) {
    try {
      others.emplace_back([&take_all, thread_name = fmt::format("{}-{}", name, number)] {
        begin_thread(thread_name);
        take_all();
      });
    } catch (const std::system_error&) {
      break;
    }
  }
  take_all();
}

}  // namespace castellan::io
