// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/kept_records.h"

#include <ranges>

#include "log/journal/replay.h"
#include "log/truncated_files.h"
#include "protocol/record/reader.h"

namespace castellan::sim::cluster {

namespace {

constexpr std::string_view kept_records_checker = "kept records";

// Returns the offsets and values in a file of batches, up to its first damage.
std::vector<std::pair<int64_t, std::string>> read_values(const io::FileSystem& files, const std::string& path) {
  std::vector<std::pair<int64_t, std::string>> values;
  const Bytes bytes = files.read_file(path).value();
  record::BatchScanner scanner(bytes);
  for (auto next = scanner.next(); next && *next && (*next)->crc_valid(); next = scanner.next()) {
    record::RecordReader reader(**next);
    for (record::Record record; reader.next(record).value();)
      values.emplace_back(record.offset, as_text(record.value.value_or(BytesView{})));
  }
  return values;
}

// Returns whether a broker has truncated that offset without knowing that it was committed.
bool names_expiring_file(std::string_view lines, const TopicPartition& name, int64_t offset) {
  constexpr std::string_view kept = " are kept in ";
  return std::ranges::any_of(std::views::split(lines, '\n'), [&](const auto& characters) {
    const std::string_view line(characters);
    if (!line.starts_with("the truncated bytes of") || !line.contains(fmt::format("/{}/", name.text()))) return false;
    if (!line.contains(kept)) return true;
    return line.ends_with("hours") && std::stoll(std::string(line.substr(line.find(kept) + kept.size()))) <= offset;
  });
}

}  // namespace

void KeptRecords::add_served(const io::FileSystem& files, const std::string& folder, int64_t start_offset,
                             int64_t high_watermark) {
  for (const auto entries = files.list(folder).value(); const io::DirectoryEntry& entry : entries) {
    if (!entry.name.ends_with(".log")) continue;
    for (auto& [offset, value] : read_values(files, io::join(folder, entry.name))) {
      if (offset >= start_offset && offset < high_watermark) served_.insert(std::move(value));
    }
  }
}

// The names of strays and of .truncated files are unique, and stay the same when their folder moves.
void KeptRecords::add_kept(const io::FileSystem& files, const std::string& log_directory, int broker) {
  const std::string& lines = environment_.log_lines[broker];
  for (const auto folders = files.list(log_directory).value(); const io::DirectoryEntry& folder : folders) {
    if (!folder.is_directory || folder.name.ends_with("-delete") || folder.name.ends_with("-future")) continue;
    const std::string directory = io::join(log_directory, folder.name);
    const bool is_stray = folder.name.ends_with("-stray");
    const bool names_folder = lines.contains(is_stray ? folder.name : ".truncated files of " + directory);
    for (const auto entries = files.list(directory).value(); const io::DirectoryEntry& entry : entries) {
      const bool is_truncated = entry.name.ends_with(log::truncated_suffix);
      const bool has_records = entry.name.ends_with(".log") || entry.name.ends_with(log::moved_entries_suffix);
      if (!is_truncated && !(is_stray && has_records)) continue;
      const std::string path = io::join(directory, entry.name);
      const bool is_named = names_folder || (is_truncated && lines.contains(entry.name));
      for (auto& [offset, value] : read_values(files, path)) {
        if (is_named) (is_truncated ? in_truncated_files_ : in_strays_).insert(std::move(value));
        else unnamed_[value] = fmt::format("{} of broker {}", path, broker);
      }
    }
  }
}

void KeptRecords::check(const ShortProducers::Values& acknowledged, bool must_be_served) const {
  for (const auto& [name, values] : acknowledged) {
    for (const auto& [value, offset] : values) check_record(name, value, offset, must_be_served);
  }
}

void KeptRecords::check_record(const TopicPartition& name, const std::string& value, int64_t offset,
                               bool must_be_served) const {
  const auto violate = [&](std::string_view what) {
    environment_.report.violate(kept_records_checker, "the acknowledged record {} of {} {}", value, name.text(), what);
  };
  if (served_.count(value) > 1) return violate("is served twice");
  if (served_.contains(value)) return;
  if (must_be_served) return violate("is not served");
  if (in_strays_.contains(value)) return environment_.coverage.count(Feature::records_in_strays);
  if (in_truncated_files_.contains(value)) return environment_.coverage.count(Feature::records_in_truncated_files);
  if (unnamed_.contains(value))
    return violate(fmt::format("is only in {}, which no log line names", unnamed_.at(value)));
  const auto has_expired = [&](const auto& lines) { return names_expiring_file(lines.second, name, offset); };
  // This is a known limit: such a file does not outlast a full disk or a reassignment.
  if (std::ranges::any_of(environment_.log_lines, has_expired)) return;
  violate("is not served, and is in no stray and no .truncated file");
}

}  // namespace castellan::sim::cluster
