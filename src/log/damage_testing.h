// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// For tests: damage to a file.

#pragma once

#include <gtest/gtest.h>

#include "system/io/file.h"

namespace castellan::log {

inline void flip_bits(io::FileSystem& files, const std::string& path, uint64_t position, uint8_t bits) {
  const auto file = files.open(path, io::OpenMode::read_write).value();
  Bytes byte(1);
  ASSERT_TRUE(file->read_at(position, byte));
  byte[0] ^= bits;
  ASSERT_TRUE(file->write_at(position, byte));
}

}  // namespace castellan::log
