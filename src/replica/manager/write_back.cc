// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/write_back.h"

#include "log/log.h"
#include "replica/manager/context.h"

namespace castellan::store {

WriteBack::WriteBack(Context& context) : WriteBack(context.loop, context.workers) {}

void WriteBack::after_append(log::Log& log) {
  for (auto piece = log.take_filled_piece(); piece.file; piece = log.take_filled_piece())
    loop_.post([this, piece] { add(piece.file, piece.position, piece.length); });
}

void WriteBack::add(const std::shared_ptr<const io::File>& file, uint64_t position, uint64_t length) {
  if (waiting_.size() == max_waiting) return;
  waiting_.push_back({file, position, length});
  if (waiting_.size() == 1) start_first();
}

void WriteBack::start_first() {
  workers_.run([this, &loop = loop_, piece = waiting_.front()] {
    if (const auto file = piece.file.lock()) file->start_write_back(piece.position, piece.length);
    loop.post([this] {
      waiting_.pop_front();
      if (!waiting_.empty()) start_first();
    });
  });
}

}  // namespace castellan::store
