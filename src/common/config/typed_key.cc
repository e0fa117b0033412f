// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/typed_key.h"

#include "common/base/check.h"

namespace castellan::config {

void no_setting_has_this_name(std::string_view name) { CHECK(false, "no configuration key {}", name); }

void the_setting_has_another_type(std::string_view name) { CHECK(false, "{} has another type", name); }

}  // namespace castellan::config
