// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "protocol/wire/synced_run.h"

#include <algorithm>

#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::wire {

RawTaggedField encode_synced_run(const SyncedRun& run) {
  Writer writer;
  writer.put(run.broker_epoch);
  writer.put(static_cast<int32_t>(run.unsynced_topics.size()));
  for (const TopicId& topic : run.unsynced_topics) writer.put_uuid(topic.value);
  return {.tag = synced_run_tag, .bytes = writer.take_bytes()};
}

std::optional<SyncedRun> decode_synced_run(std::span<const RawTaggedField> fields) {
  const auto field = std::ranges::find(fields, synced_run_tag, &RawTaggedField::tag);
  if (field == fields.end()) return std::nullopt;
  Reader reader(field->bytes);
  SyncedRun run;
  int32_t count = 0;
  if (!reader.get(run.broker_epoch) || !reader.get(count) || count < 0) return std::nullopt;
  for (; count > 0; --count) {
    if (!reader.get_uuid(run.unsynced_topics.emplace_back().value)) return std::nullopt;
  }
  // Further bytes could restrict the claim.
  if (reader.remaining() > 0) return std::nullopt;
  return run;
}

}  // namespace castellan::wire
