// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/lost_prefix.h"

#include "log/segment.h"

namespace castellan::log {

namespace {

Result<ManifestContent> read_manifest_file(const io::FileSystem& files, const std::string& path) {
  TRY(const Bytes bytes, files.read_file(path));
  return decode_manifest(bytes);
}

Result<uint64_t> size_of_segment_file(io::FileSystem& files, const std::string& path) {
  TRY(const auto file, files.open(path, io::OpenMode::read_only));
  return file->size();
}

}  // namespace

std::optional<LostPrefix> find_lost_prefix(const Log& log) {
  if (!log.config().cleanup_delete || log.config().is_tiered) return std::nullopt;
  LostPrefix prefix{log.log_start_offset(), log.log_start_offset()};
  for (const DamagedRange& range : log.integrity().damaged_ranges()) {
    if (range.end_offset <= prefix.start_offset) continue;
    if (!range.is_gap() || range.position > 0 || range.first_offset > prefix.end_offset) break;
    const SealedSegment* entry = log.integrity().manifest().find(range.first_offset);
    if (entry == nullptr || entry->size == SealedSegment::unknown_size) break;
    prefix.end_offset = range.end_offset;
    prefix.bytes += entry->size;
  }
  return prefix.end_offset > prefix.start_offset ? std::optional(prefix) : std::nullopt;
}

std::string delete_records_advice(const TopicPartition& partition, int64_t end_offset) {
  return fmt::format(
      "If the oldest segments were removed on purpose, delete their records on all replicas with: echo '"
      R"({{"version": 1, "partitions": [{{"topic": "{}", "partition": {}, "offset": {}}}]}})"
      "' > offsets.json && kafka-delete-records.sh --bootstrap-server HOST:PORT --offset-json-file offsets.json",
      partition.topic, partition.partition, end_offset);
}

StoredDamage find_stored_damage(io::FileSystem& files, const std::string& folder, int64_t log_start_offset) {
  const auto entries = files.list(folder).value_or(std::vector<io::DirectoryEntry>());
  const auto file = std::ranges::find_if(entries, [](const auto& one) { return one.name.ends_with(manifest_suffix); });
  if (file == entries.end()) return {};
  const std::string path = io::join(folder, file->name);
  const auto valid_from = parse_segment_file_name(file->name.substr(file->name.find('.') + 1));
  const auto manifest = read_manifest_file(files, path);
  if (!valid_from || !manifest) return {};
  StoredDamage damage;
  bool is_first = true;
  for (const auto& [base, entry] : manifest->segments) {
    if (base < *valid_from || entry.end_offset <= log_start_offset) continue;
    const std::string segment = io::join(folder, segment_file_name(base, log_suffix));
    const auto size = size_of_segment_file(files, segment);
    if (!size && !io::is_not_found(size.error())) return {};
    const bool is_lost = size.value_or(0) == 0 && entry.size > 0 && entry.size != SealedSegment::unknown_size;
    if (is_lost && (is_first || (damage.prefix && damage.prefix->end_offset == base))) {
      if (is_first) damage.prefix = LostPrefix{std::max(base, log_start_offset)};
      damage.prefix->end_offset = entry.end_offset;
      damage.prefix->bytes += entry.size;
    } else if (size.value_or(0) < entry.size || manifest->damaged.contains(base)) {
      damage.other_files.push_back(segment);
    }
    is_first = false;
  }
  // The active segment has no entry.
  for (auto at = manifest->damaged.lower_bound(manifest->synced_end); at != manifest->damaged.end(); ++at)
    damage.other_files.push_back(io::join(folder, segment_file_name(*at, log_suffix)));
  // Retention and compaction rename the manifest before they remove or replace a segment.
  return files.exists(path) ? damage : StoredDamage{};
}

}  // namespace castellan::log
