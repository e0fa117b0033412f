// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A journal with any entries, and then with flipped bytes: it is read, and replayed into a log that stays readable.
// Each group begins with two bytes for its length. Most of its entries get a valid batch, which the fuzzer would
// seldom find.

#include "common/base/check.h"
#include "log/journal/journal.h"
#include "log/log.h"
#include "protocol/record/builder.h"
#include "system/io/memory/memory_file_system.h"

namespace {

using namespace castellan;  // NOLINT(google-build-using-namespace)

constexpr TopicIdPartition partition{TopicId{Uuid{1, 1}}, 0};
constexpr uint64_t journal_id = 5;

class NoSurroundings final : public io::Workers, public io::Clock {
 public:
  void run(Task /*task*/) override {}
  MonotonicTime monotonic() const override { return {}; }
  WallTime wall() const override { return {}; }
};

// Each three bytes give an offset and two epochs.
Bytes valid_entries(BytesView input) {
  Bytes entries;
  for (; input.size() >= 3; input = input.subspan(3)) {
    const int64_t offset = input[0] % 16;
    record::BatchBuilder builder({.base_offset = offset, .leader_epoch = input[1] % 4});
    builder.append(1000, as_bytes("k"), as_bytes("v"));
    const Bytes batch = input[0] < 240 ? builder.finish() : Bytes();
    log::append_journal_entry(entries,
                              {partition, offset, offset + (batch.empty() ? 0 : 1), (input[2] % 5) - 1, batch});
  }
  return entries;
}

Bytes groups_of(BytesView input) {
  Bytes file;
  while (input.size() >= 2 && file.size() < (1U << 20)) {
    const BytesView body = input.subspan(2, std::min<size_t>(input[0], input.size() - 2));
    const Bytes entries = input[1] % 4 == 0 ? to_bytes(body) : valid_entries(body);
    const size_t address = file.size();
    file.resize(address + log::round_up_to_blocks(log::journal_group_header_bytes + entries.size()));
    log::encode_journal_group(std::span(file).subspan(address), journal_id, address, entries);
    if (input[1] >= 192) file[address + input[1] - 192] ^= 1U;
    input = input.subspan(2 + body.size());
  }
  return file;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 2) return 0;
  const BytesView input(data + 2, size - 2);
  io::MemoryFileSystem files;
  const Bytes groups = groups_of(input);
  const size_t split = std::min(groups.size(), data[0] % 8 * log::journal_block_bytes);
  const log::JournalHeader header{.id = journal_id, .start = data[1] % 4 * log::journal_block_bytes, .files = 2};
  CHECK(files.make_directories("/d/t-0") &&
        files.replace_file("/d/castellan.journal",
                           data[1] < 224 ? log::encode_journal_header(header) : to_bytes(input)) &&
        files.replace_file("/d/castellan.journal.1", BytesView(groups).first(split)) &&
        files.replace_file("/d/castellan.journal.0", data[0] < 224 ? BytesView(groups).subspan(split) : input));
  if (data[0] % 16 == 15) CHECK(files.replace_file("/d/t-0/00000000000000000000.0.journal", input).has_value());

  auto stored = log::read_journal(files, "/d");
  if (!stored) return 0;
  NoSurroundings none;
  const log::Journal journal({files, none, none, none, {}}, "/d", {}, std::move(*stored), 0);
  log::OpenOptions options;
  options.journal = [&journal](const log::VisitEntry& visit) { return journal.read_entries(partition, visit); };
  const auto opened = log::Log::open(files, "/d/t-0", {.is_partition = true}, options);
  if (!opened) return 0;
  log::Log& log = **opened;
  const auto read = log.read(0, 1 << 20, log.log_end_offset(), true);
  CHECK(read && (log.log_end_offset() == 0 || read->load_checked()));
  return 0;
}
