// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/integrity/manifest.h"

#include "common/base/crc32c.h"
#include "log/segment.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace castellan::log {

namespace {

// Earlier releases remove only files whose name begins with an offset. No segment has this one, so an operator who
// removes all files of a segment leaves the manifest.
constexpr std::string_view manifest_prefix = "09223372036854775807.";
// Each open removes this file, as it removes all that end in .deleted.
constexpr std::string_view staged_manifest_name = "09223372036854775807.manifest-new.deleted";
constexpr int16_t manifest_version = 0;

}  // namespace

Bytes encode_manifest(const ManifestContent& content) {
  wire::Writer writer;
  const auto put = [&writer](auto... fields) { (writer.put(fields), ...); };
  put(uint32_t{0}, manifest_version, content.synced_end, static_cast<uint32_t>(content.segments.size()),
      static_cast<uint32_t>(content.epochs.size()), static_cast<uint32_t>(content.damaged.size()));
  for (const auto& [base, one] : content.segments) {
    put(base, one.end_offset, one.size, one.largest_timestamp, one.transaction_index_checksum, one.digest.value_or(0),
        static_cast<uint8_t>(one.digest.has_value()));
  }
  for (const EpochEntry& entry : content.epochs) put(entry.epoch, entry.start_offset);
  for (const int64_t base : content.damaged) put(base);
  Bytes bytes = writer.take_bytes();
  store_big_endian(bytes.data(), crc32c(BytesView(bytes).subspan(sizeof(uint32_t))));
  return bytes;
}

Result<ManifestContent> decode_manifest(BytesView bytes) {
  ManifestContent content;
  if (bytes.empty()) return content;
  wire::Reader reader(bytes);
  const auto get = [&reader](auto&... fields) { return (reader.get(fields) && ...); };
  const auto corrupt = [](std::string_view why) { return fail(ErrorCode::CORRUPT_MESSAGE, "{}", why); };
  if (uint32_t stored = 0; !get(stored) || stored != crc32c(reader.rest())) return corrupt("its checksum is wrong");
  if (int16_t version = 0; !get(version) || version != manifest_version) return corrupt("its version is unknown");
  uint32_t segments = 0, epochs = 0, damaged = 0;
  bool is_whole = get(content.synced_end, segments, epochs, damaged);
  for (int64_t end_before = 0; is_whole && segments > 0; --segments) {
    SealedSegment one;
    uint8_t has_digest = 0;
    is_whole = get(one.base_offset, one.end_offset, one.size, one.largest_timestamp, one.transaction_index_checksum,
                   one.digest.emplace(), has_digest);
    if (has_digest == 0) one.digest.reset();
    if (one.base_offset < end_before || one.end_offset <= one.base_offset || one.end_offset > content.synced_end)
      return corrupt("its offsets are out of order");
    end_before = one.end_offset;
    content.segments[one.base_offset] = one;
  }
  for (EpochEntry one; epochs > 0 && get(one.epoch, one.start_offset); --epochs) content.epochs.push_back(one);
  for (int64_t base = 0; damaged > 0 && get(base); --damaged) content.damaged.insert(base);
  if (!is_whole || epochs > 0 || damaged > 0 || reader.remaining() > 0) return corrupt("its size is wrong");
  return content;
}

std::string Manifest::path(int64_t valid_from) const {
  return folder_.path(std::string(manifest_prefix) + segment_file_name(valid_from, manifest_suffix));
}

Result<void> Manifest::load(std::span<const io::DirectoryEntry> names) {
  std::vector<int64_t> found;
  for (const auto& entry : names) {
    if (!entry.name.starts_with(manifest_prefix) || !entry.name.ends_with(manifest_suffix)) continue;
    if (const auto offset = parse_segment_file_name(entry.name.substr(manifest_prefix.size())))
      found.push_back(*offset);
  }
  if (found.empty()) return {};
  TRY(const Bytes bytes, folder_.files().read_file(path(found.front()), uint64_t{1} << 30));
  auto content = found.size() == 1 ? decode_manifest(bytes)
                                   : fail(ErrorCode::CORRUPT_MESSAGE, "the folder has {} manifests", found.size());
  if (!content) {
    folder_.notice(Notice::Level::warning, fmt::format("{} is ignored: {}. The segments are accepted without it",
                                                       path(found.front()), content.error().message));
    for (const int64_t offset : found) TRY_VOID(folder_.files().remove(path(offset)));
    return {};
  }
  valid_from_ = found.front();
  content_ = std::move(*content);
  content_.segments.erase(content_.segments.begin(), content_.segments.lower_bound(*valid_from_));
  return {};
}

const SealedSegment* Manifest::find(int64_t base_offset) const {
  const auto found = content_.segments.find(base_offset);
  return found == content_.segments.end() ? nullptr : &found->second;
}

void Manifest::record(const SealedSegment& segment) {
  if (!folder_.is_partition()) return;
  version_ += std::exchange(content_.segments[segment.base_offset], segment) != segment ? 1 : 0;
}

void Manifest::set_damaged(std::set<int64_t> base_offsets) {
  if (!folder_.is_partition() || base_offsets == content_.damaged) return;
  content_.damaged = std::move(base_offsets);
  ++version_;
}

Result<void> Manifest::create() {
  if (!folder_.is_partition() || has_file()) return {};
  const auto created = folder_.files().open(path(0), io::OpenMode::create);
  // An open may fail after it has created the file.
  if (created || folder_.files().exists(path(0))) valid_from_ = 0;
  return created ? Result<void>{} : unexpected(created.error());
}

Result<void> Manifest::remove_file() {
  TRY_VOID(folder_.files().remove(path(*valid_from_)));
  valid_from_.reset();
  content_.synced_end = 0;
  ++version_;
  return {};
}

Result<void> Manifest::void_between(int64_t first_offset, int64_t offset) {
  if (has_file() && *valid_from_ < offset) {
    const auto renamed = folder_.files().rename(path(*valid_from_), path(offset));
    // An operator may have removed all .deleted files.
    if (renamed) valid_from_ = offset;
    else TRY_VOID(io::is_no_space(renamed.error()) || io::is_not_found(renamed.error()) ? remove_file() : renamed);
  }
  if (staged_) staged_->valid_from = std::max(staged_->valid_from, offset);
  const auto first = content_.segments.lower_bound(first_offset);
  if (first != content_.segments.begin()) ++version_;
  content_.segments.erase(first, content_.segments.lower_bound(offset));
  return {};
}

Result<void> Manifest::truncate(int64_t base_offset) {
  staged_.reset();
  content_.segments.erase(content_.segments.lower_bound(base_offset), content_.segments.end());
  if (content_.synced_end <= base_offset) return {};
  content_.synced_end = base_offset;
  return store_now();
}

Result<void> Manifest::clear() {
  if (has_file()) TRY_VOID(remove_file());
  staged_.reset();
  content_ = {};
  stored_version_ = version_;
  return {};
}

Result<void> Manifest::forget(int64_t first_offset, int64_t end_offset) {
  content_.segments.erase(content_.segments.lower_bound(first_offset), content_.segments.lower_bound(end_offset));
  return has_file() ? store_now() : folder_.files().sync_directory(folder_.directory());
}

// Without space the file is removed instead. A log without a manifest is taken as it is.
Result<void> Manifest::store_now() {
  const auto stored = [&]() -> Result<void> {
    TRY(const auto file, write_staged(content_.synced_end));
    TRY_VOID(file->sync());
    return install({.version = stored_version_, .synced_end = content_.synced_end});
  }();
  if (!stored) TRY_VOID(io::is_no_space(stored.error()) ? remove_file() : stored);
  return folder_.files().sync_directory(folder_.directory());
}

Result<std::shared_ptr<io::File>> Manifest::write_staged(int64_t synced_end) {
  ManifestContent content = content_;
  content.synced_end = synced_end;
  std::erase_if(content.segments, [&](const auto& entry) { return entry.second.end_offset > synced_end; });
  std::erase_if(content.epochs, [&](const EpochEntry& entry) { return entry.start_offset >= synced_end; });
  TRY(std::shared_ptr<io::File> file, folder_.files().open(folder_.path(staged_manifest_name), io::OpenMode::create));
  TRY_VOID(file->truncate(0));
  TRY_VOID(file->write_at(0, encode_manifest(content)));
  return file;
}

Result<Manifest::Ticket> Manifest::stage(int64_t synced_end, const LeaderEpochCache& epochs, FolderSync& sync) {
  if (!is_unwritten()) return 0;
  staged_.reset();
  content_.epochs = epochs.entries();
  TRY(auto file, write_staged(synced_end));
  sync.files.push_back(std::move(file));
  staged_ = {.version = ++version_, .synced_end = synced_end};
  return version_;
}

// The folder has exactly one manifest at every step.
Result<void> Manifest::install(const Staged& staged) {
  const int64_t before = valid_from_.value_or(staged.valid_from);
  TRY_VOID(folder_.files().rename(folder_.path(staged_manifest_name), path(before)));
  folder_.note_changed_names();
  valid_from_ = before;
  content_.synced_end = staged.synced_end;
  if (before != staged.valid_from) TRY_VOID(folder_.files().rename(path(before), path(staged.valid_from)));
  valid_from_ = staged.valid_from;
  stored_version_ = staged.version;
  return {};
}

// A staged file that is not installed stays until the next flush overwrites it, or an open removes it.
Result<void> Manifest::finish(Ticket ticket, bool is_synced) {
  if (!staged_ || staged_->version != ticket) return {};
  const Staged staged = *std::exchange(staged_, std::nullopt);
  auto installed = is_synced ? install(staged) : Result<void>{};
  if (!installed && !io::is_shortage(installed.error()))
    folder_.notice(Notice::Level::warning, installed.error().message);
  return installed;
}

}  // namespace castellan::log
