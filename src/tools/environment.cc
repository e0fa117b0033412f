// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/environment.h"

#include <ostream>

#include "common/config/mask_secrets.h"

namespace castellan::cli {

int end_with(int exit_code, std::string_view text, Environment& environment) {
  (exit_code == 0 ? environment.out : environment.err) << text;
  return exit_code;
}

int end_with(const Result<std::string>& text, Environment& environment) {
  return text ? end_with(0, *text, environment) : end_with(1, environment.reporter->without_java_classes(config::mask_secrets(text.error().message)) + "\n", environment);
}

int end_with(const Result<void>& done, Environment& environment) { return end_with(done ? Result<std::string>() : unexpected(done.error()), environment); }

Uuid random_uuid(io::Entropy& entropy) {
  while (true) {
    Uuid id{entropy.next(), entropy.next()};
    id.high = (id.high & ~0xf000ull) | 0x4000;                       // version 4
    id.low = (id.low & 0x3fffffffffffffffull) | 0x8000000000000000;  // the variant of RFC 4122
    if (id.text().find('-') == std::string::npos) return id;
  }
}

}  // namespace castellan::cli
