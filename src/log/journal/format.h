// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The bytes of a log directory's journal (doc/internals/formats/journal.md).
//
//   castellan.journal      the header, twice
//   castellan.journal.N    groups of whole blocks. A group has entries, and an entry has whole record batches.
//
// Each group has an address: the number of bytes that all earlier groups take. Values; any thread. A decoder returns
// nothing for invalid bytes.

#pragma once

#include <optional>
#include <string>

#include "common/base/bytes.h"
#include "common/base/topic_partition.h"
#include "protocol/wire/synced_run.h"

namespace castellan::log {

// These names and numbers are on disk.
inline constexpr std::string_view journal_name = "castellan.journal";
inline constexpr int16_t journal_version = 1;
inline constexpr size_t journal_block_bytes = 4096;
inline constexpr size_t journal_group_header_bytes = 28;
inline constexpr size_t journal_entry_header_bytes = 44;
inline constexpr size_t max_unsynced_topics = 250;

std::string journal_file_name(size_t number);

constexpr uint64_t round_up_to_blocks(uint64_t bytes) {
  return (bytes + journal_block_bytes - 1) / journal_block_bytes * journal_block_bytes;
}

struct JournalHeader {
  int16_t version = journal_version;
  uint64_t id = 0;     // It is random and secret, so no producer can put a valid group into a record.
  uint64_t start = 0;  // No log needs the groups below this address.
  uint32_t files = 0;
  std::optional<wire::SyncedRun> run;

  friend bool operator==(const JournalHeader&, const JournalHeader&) = default;
};

// Returns one block. The run has at most max_unsynced_topics.
Bytes encode_journal_header(const JournalHeader& header);
// Returns only the version of a header that has another one.
std::optional<JournalHeader> decode_journal_header(BytesView block);

// An entry replaces all that earlier entries of its partition have from first_offset on. One without batches is a cut.
struct JournalEntry {
  TopicIdPartition partition;
  int64_t first_offset = 0;
  int64_t end_offset = 0;
  int32_t preceding_epoch = -1;  // the leader epoch of the record before first_offset, or -1
  BytesView batches;

  size_t size() const { return journal_entry_header_bytes + batches.size(); }
};

void append_journal_entry(Bytes& to, const JournalEntry& entry);
// Decodes the entry at the front of `bytes`. It does not check the batches.
std::optional<JournalEntry> decode_journal_entry(BytesView bytes);
// Returns whether these are whole batches of the current format that have each offset of the entry once.
bool has_contiguous_batches(const JournalEntry& entry);

struct JournalGroup {
  uint64_t journal_id = 0;
  uint64_t address = 0;
  uint32_t entry_bytes = 0;

  uint64_t size() const { return round_up_to_blocks(journal_group_header_bytes + entry_bytes); }
};

// Fills `blocks`, which has the group's size.
void encode_journal_group(std::span<uint8_t> blocks, uint64_t journal_id, uint64_t address, BytesView entries);
// Decodes the header at the front of `bytes`, which has a checksum of its own.
std::optional<JournalGroup> decode_journal_group(BytesView bytes);
// Returns the entries of the group at the front of `bytes`, if they are complete and intact.
std::optional<BytesView> journal_group_entries(const JournalGroup& group, BytesView bytes);

}  // namespace castellan::log
