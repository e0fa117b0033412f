// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Work that is handed to a loop, a thread or a timer. A task owns its values, which need not be copyable.
//
//   loop.post([result = std::move(result), done] mutable { done(std::move(result)); });
//
// Owner: the queue that holds it. One thread at a time. An empty task must not be called.

#pragma once

#include <concepts>
#include <functional>
#include <typeinfo>
#include <utility>

namespace castellan {

class Task {
 public:
  Task() = default;
  Task(std::nullptr_t /*empty*/) {}
  template <class Work>
    requires(!std::same_as<Work, Task> && std::invocable<Work&>)
  Task(Work work) : type_(&type_of(work)), work_(std::move(work)) {}

  void operator()() const { work_(); }
  explicit operator bool() const { return static_cast<bool>(work_); }
  // Returns the type of the work, by which the log names a task that stalls a loop.
  const std::type_info& type() const { return *type_; }

 private:
  static const std::type_info& type_of(const std::function<void()>& work) { return work.target_type(); }
  template <class Work>
  static const std::type_info& type_of(const Work& /*work*/) {
    return typeid(Work);
  }

  const std::type_info* type_ = &typeid(void);
  mutable std::move_only_function<void()> work_;
};

}  // namespace castellan
