// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Values of __remote_log_metadata, each with one length byte in front. A segment that decodes reads back as the same,
// and every lookup survives the catalog that results.

#include "fuzz.h"
#include "remote/catalog/log_start.h"
#include "remote/catalog/retention.h"

namespace castellan::catalog {
namespace {

// Each segment is also finished, which a random update would rarely achieve.
void apply_and_finish(Catalog& catalog, BytesView value) {
  auto event = decode_event(value);
  CHECK(catalog.apply(value).has_value() == event.has_value());
  auto* segment = event ? std::get_if<RemoteSegment>(&*event) : nullptr;
  if (!segment || segment->state != SegmentState::copy_started) return;
  const auto again = decode_event(encode_event(*segment));
  CHECK(again && std::get<RemoteSegment>(*again) == *segment);
  segment->state = SegmentState::copy_finished;
  CHECK(catalog.apply(encode_event(*segment)));
}

void look_up(const PartitionCatalog& catalog, const RemoteSegment& segment) {
  log::LeaderEpochCache epochs;
  for (const log::EpochEntry& entry : segment.epochs) epochs.assign(entry.epoch, entry.start_offset);
  const History history{epochs, segment.start_offset, INT64_MAX};
  const auto held = catalog.holding(history, segment.start_offset);
  CHECK(held || !is_valid(segment, history));
  CHECK(catalog.uploaded_end(history) >= segment.end_offset || !is_valid(segment, history));
  CHECK(start_after_deletions(catalog, history, INT64_MAX) == segment.start_offset || !is_valid(segment, history));
  CHECK(retained_start(catalog, history, {.retention_ms = 1, .retention_bytes = 1}) >= history.log_start);
  CHECK(garbage(catalog, history, {}).size() <= catalog.size());
}

}  // namespace
}  // namespace castellan::catalog

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  catalog::Catalog all;
  for (BytesView rest(data, size); !rest.empty();) {
    const size_t length = std::min<size_t>(rest.front(), rest.size() - 1);
    catalog::apply_and_finish(all, rest.subspan(1, length));
    rest = rest.subspan(1 + length);
  }
  for (const auto& [partition, segments] : all.partitions())
    for (const catalog::SegmentPtr& segment : segments.all()) catalog::look_up(segments, *segment);
  return 0;
}
