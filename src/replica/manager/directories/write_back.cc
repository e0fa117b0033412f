// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/directories/write_back.h"

#include "log/log.h"
#include "replica/manager/context.h"

namespace castellan::store {

WriteBack::WriteBack(Context& context)
    : WriteBack(context.loop, [&context](const std::string& path) -> io::Workers& {
        return context.workers_for(path, DiskWork::background_sync);
      }) {}

void WriteBack::after_append(log::Log& log) {
  for (auto piece = take_filled_piece(log); piece.file; piece = take_filled_piece(log))
    loop_.post([this, piece] { add(piece.file, piece.position, piece.length); });
}

void WriteBack::add(const std::shared_ptr<const io::File>& file, uint64_t position, uint64_t length) {
  io::Workers& workers = workers_for_(file->path());
  auto& waiting = waiting_[&workers];
  if (waiting.size() == max_waiting) return;
  waiting.push_back({file, position, length});
  if (waiting.size() == 1) start_first(workers);
}

void WriteBack::start_first(io::Workers& workers) {
  workers.run([this, &loop = loop_, &workers, piece = waiting_[&workers].front()] {
    if (const auto file = piece.file.lock()) file->start_write_back(piece.position, piece.length);
    loop.post([this, &workers] {
      auto& waiting = waiting_[&workers];
      waiting.pop_front();
      if (!waiting.empty()) start_first(workers);
    });
  });
}

}  // namespace castellan::store
