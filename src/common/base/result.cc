// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/result.h"

namespace castellan {

Error Error::with_context(std::string_view context) const {
  return {code, fmt::format("{}: {}", context, message), cause};
}

}  // namespace castellan
