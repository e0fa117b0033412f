// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/io/grouped_writes.h"

#include "common/base/check.h"

namespace castellan::io {

namespace {

thread_local GroupedWrites* current_grouped_writes = nullptr;

}  // namespace

GroupedWrites::GroupedWrites() {
  CHECK(current_grouped_writes == nullptr, "grouped writes are nested");
  current_grouped_writes = this;
}

GroupedWrites::~GroupedWrites() { current_grouped_writes = nullptr; }

GroupedWrites* GroupedWrites::current() { return current_grouped_writes; }

}  // namespace castellan::io
