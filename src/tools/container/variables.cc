// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/container/variables.h"

#include "common/base/words.h"

namespace castellan::cli {

std::string key_of_variable(std::string_view name) {
  std::string key;
  while (!name.empty()) {
    if (words::skip(name, "___")) {
      key += '-';
    } else if (words::skip(name, "__")) {
      key += '_';
    } else {
      key += name.front() == '_' ? '.' : name.front();
      name.remove_prefix(1);
    }
  }
  return words::lower_case(key);
}

}  // namespace castellan::cli
