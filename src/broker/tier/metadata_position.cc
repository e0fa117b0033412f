// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/metadata_position.h"

#include "common/base/parse_number.h"
#include "common/base/saturating.h"
#include "log/segment_scan.h"

namespace castellan::tier {

namespace {

// The batch that has the offset, or a later one if the log begins behind it.
Result<objects::MetadataPosition> first_position_from(io::FileSystem& files, const std::string& folder,
                                                      int64_t offset) {
  const objects::MetadataPosition unknown;
  const auto entries = files.list(folder);
  if (!entries && io::is_not_found(entries.error())) return unknown;
  if (!entries) return unexpected(entries.error());
  std::map<int64_t, std::string> segments;
  for (const io::DirectoryEntry& entry : *entries) {
    const auto base = parse_number<int64_t>(entry.name.substr(0, entry.name.find('.')));
    if (base && entry.name.ends_with(".log")) segments[*base] = entry.name;
  }
  if (segments.empty()) return unknown;
  const auto& [base, name] = *std::prev(segments.upper_bound(std::max(offset, segments.begin()->first)));
  TRY(const auto file, files.open(io::join(folder, name), io::OpenMode::read_only));
  TRY(const uint64_t size, file->size());
  log::SegmentScanner scanner(*file, 0, size, base, base, INT64_MAX, log::ScanDepth::checksums);
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) return unknown;
    if (batch->last_offset() >= offset)
      return objects::MetadataPosition{std::max(offset, batch->base_offset()), batch->max_timestamp()};
  }
}

}  // namespace

Result<objects::MetadataPosition> metadata_position_at(io::FileSystem& files, const std::string& folder,
                                                       int64_t offset) {
  TRY(const auto found, first_position_from(files, folder, offset));
  return found.offset == offset ? found : objects::MetadataPosition{.offset = offset};
}

Result<PositionOrigin> origin_of_position(io::FileSystem& files, const std::string& folder,
                                          objects::MetadataPosition position) {
  using enum PositionOrigin;
  constexpr int64_t max_clock_skew_ms = 3'600'000;
  TRY(const auto found, first_position_from(files, folder, position.offset));
  if (found.timestamp < 0 || position.timestamp < 0) return unknown;
  if (found.offset == position.offset) return found.timestamp == position.timestamp ? own : foreign;
  // A cluster that has started from an old backup writes low offsets at late times.
  return saturating_subtract(position.timestamp, found.timestamp) > max_clock_skew_ms ? foreign : unknown;
}

}  // namespace castellan::tier
