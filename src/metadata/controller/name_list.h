// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Names for a message whose size must be bounded: all are counted, and the first few are spelled out.
//
//   NameList users;
//   for (...) users.add("{}", name);
//   users.text();                        // "alice, bob and 98 more"
//
// A plain value.

#pragma once

#include <fmt/format.h>

#include <string>

namespace castellan::controller {

class NameList {
 public:
  template <class... Args>
  void add(fmt::format_string<Args...> format, Args&&... args) {
    ++count_;
    if (shown_ == names_max || text_.size() >= bytes_max) return;
    if (shown_++ > 0) text_ += ", ";
    text_ += fmt::format("{:.300}", fmt::format(format, std::forward<Args>(args)...));
  }

  bool empty() const { return count_ == 0; }
  size_t count() const { return count_; }
  std::string text() const { return count_ == shown_ ? text_ : fmt::format("{} and {} more", text_, count_ - shown_); }

 private:
  // Several lists share the ErrorMessage of one response, which holds 32,767 bytes.
  static constexpr size_t names_max = 20;
  static constexpr size_t bytes_max = 1500;

  size_t count_ = 0;
  size_t shown_ = 0;
  std::string text_;
};

}  // namespace castellan::controller
