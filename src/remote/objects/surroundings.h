// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What the writer and the reader need from their owner. All of it outlives them, and the tasks that they have given to
// the workers.

#pragma once

#include "common/base/deadlines.h"
#include "remote/objects/settings.h"
#include "system/io/clock.h"
#include "system/io/loop.h"
#include "system/io/object_store.h"

namespace castellan::objects {

struct Surroundings {
  io::ObjectStore& store;
  io::FileSystem& files;
  io::Clock& clock;
  io::Loop& loop;
  // They run checksums, compression, encryption and file I/O. A task never waits for the store.
  io::Workers& workers;
  Deadlines& deadlines;
  const Settings& settings;
  // It fills data keys and IVs, on any thread. If it is null, OpenSSL does.
  std::function<void(std::span<uint8_t>)> random = nullptr;
};

}  // namespace castellan::objects
