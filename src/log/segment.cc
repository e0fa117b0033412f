// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "log/segment.h"

#include "common/base/check.h"
#include "common/base/crc32c.h"
#include "common/base/parse_number.h"
#include "common/base/planted_fault.h"
#include "protocol/record/old_format.h"

namespace castellan::log {
namespace {

constexpr std::string_view all_suffixes[] = {log_suffix, index_suffix, time_index_suffix, transaction_index_suffix};

}  // namespace

std::string segment_file_name(int64_t base_offset, std::string_view suffix) { return fmt::format("{:020}{}", base_offset, suffix); }

std::optional<int64_t> parse_segment_file_name(std::string_view name) {
  const size_t dot = name.find('.');
  if (dot != 20) return std::nullopt;
  const auto offset = parse_number<int64_t>(name.substr(0, dot));
  return offset && *offset >= 0 ? offset : std::nullopt;
}

uint32_t extend_digest(uint32_t digest, const record::BatchView& batch) {
  // A scan makes up the header of an old message, except for its offset and length.
  return crc32c({batch.bytes().data(), record::is_old(batch) ? record::batch_prefix_size : record::batch_header_size}, digest);
}

// --- open

Segment::Segment(io::FileSystem& files, std::string directory, int64_t base_offset, std::string extra_suffix, int64_t now_ms)
    : files_(files), directory_(std::move(directory)), base_offset_(base_offset), extra_suffix_(std::move(extra_suffix)), path_(path_of(log_suffix)),
      created_ms_(now_ms), offset_index_(files, path_of(index_suffix), base_offset), time_index_(files, path_of(time_index_suffix), base_offset) {
  largest_.offset = base_offset;
}

std::string Segment::path_of(std::string_view suffix) const { return io::join(directory_, segment_file_name(base_offset_, suffix) + extra_suffix_); }

Result<std::shared_ptr<Segment>> Segment::open(io::FileSystem& files, std::string directory, int64_t base_offset, bool create, int64_t now_ms,
                                               std::string extra_suffix) {
  TRY(auto segment, open_and_hold(files, std::move(directory), base_offset, create, now_ms, std::move(extra_suffix)));
  // Closed again until it is read or written: of old segments, and of partitions that nobody uses, there may be more than a process may have open.
  segment->let_go();
  return segment;
}

Result<std::shared_ptr<Segment>> Segment::open_and_hold(io::FileSystem& files, std::string directory, int64_t base_offset, bool create, int64_t now_ms,
                                                        std::string extra_suffix) {
  std::shared_ptr<Segment> segment(new Segment(files, std::move(directory), base_offset, std::move(extra_suffix), now_ms));
  TRY(segment->file_, files.open(segment->path_, create ? io::OpenMode::create : io::OpenMode::read_write));
  TRY(segment->size_, segment->file_->size());
  segment->taken_ = segment->size_;
  segment->forget_verified();
  if (segment->size_ == 0) segment->digest_ = 0;
  if (segment->size_ == 0) segment->largest_known_ = segment->indexes_checked_ = true;
  return segment;
}

Result<std::shared_ptr<io::File>> Segment::file() {
  if (!file_) {
    TRY(file_, files_.open(path_, io::OpenMode::read_write));
  }
  return file_;
}

Result<void> Segment::check_size() {
  TRY(const auto log, file());
  TRY(const uint64_t size, log->size());
  if (size >= size_) return {};
  return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::not_found, "{} became shorter while it was in use", path_);
}

void Segment::let_go() {
  file_.reset();
  unread_transaction_index_.reset();
  offset_index_.file().let_go();
  time_index_.file().let_go();
}

// --- append

Result<void> Segment::append(BytesView bytes, std::span<const BatchPlace> batches, int32_t index_interval_bytes) {
  TRY(const auto log, file());
  if (auto written = log->write_at(size_, bytes); !written) {
    // Part of it may be in the file. Gone, it never was.
    if (!log->truncate(size_)) broken_ = true;
    return written;
  }
  if (auto indexed = index_appended(batches, index_interval_bytes); !indexed) {
    if (planted(Fault::failed_append_kept)) size_ += batches.front().size;
    else if (!log->truncate(size_)) broken_ = true;
    return indexed;
  }
  const uint64_t begin = size_;
  for (BatchPlace batch : batches) {
    if (digest_) digest_ = extend_digest(*digest_, record::BatchView(bytes.subspan(size_ - begin)));
    batch.position = size_;
    size_ += batch.size;
    if (recent_.size() < recent_kept) recent_.push_back(batch);
    else recent_[recent_next_] = batch;
    recent_next_ = (recent_next_ + 1) % recent_kept;
  }
  return {};
}

// Indexes all of the batches that lie behind size_, or none.
Result<void> Segment::index_appended(std::span<const BatchPlace> batches, int32_t index_interval_bytes) {
  TRY(const size_t offset_entries, offset_index_.file().count());
  TRY(const size_t time_entries, time_index_.file().count());
  const auto before = std::tuple(largest_, largest_known_, first_timestamp_, bytes_since_index_entry_);
  uint64_t position = size_;
  for (BatchPlace batch : batches) {
    batch.position = std::exchange(position, position + batch.size);
    auto indexed = index_batch(batch, index_interval_bytes);
    if (indexed) continue;
    std::tie(largest_, largest_known_, first_timestamp_, bytes_since_index_entry_) = before;
    if (!offset_index_.file().truncate(offset_entries) || !time_index_.file().truncate(time_entries)) broken_ = true;
    return indexed;
  }
  return {};
}

std::optional<uint64_t> Segment::take_filled(uint64_t piece_bytes) {
  const uint64_t begin = taken_ / piece_bytes * piece_bytes;
  if (begin + piece_bytes > size_) return std::nullopt;
  taken_ = begin + piece_bytes;
  return begin;
}

Result<void> Segment::begin_rebuild(bool is_after_crash) {
  for (IndexFile* index : {&offset_index_.file(), &time_index_.file()}) {
    // No open trusts the index files of the active segment before a clean shutdown or a roll has written them.
    if (is_after_crash && limit_offset_ == INT64_MAX) index->clear_in_memory();
    else TRY_VOID(index->truncate(0));
  }
  bytes_since_index_entry_ = 0;
  largest_ = {-1, base_offset_};
  largest_known_ = indexes_checked_ = true;
  first_timestamp_.reset();
  recent_.clear();
  recent_next_ = 0;
  found_.fill({});
  return {};
}

Result<bool> Segment::resume_indexes(uint64_t position, size_t offset_entries, size_t time_entries, TimeIndex::Entry largest) {
  for (const auto& [index, entries] : {std::pair(&offset_index_.file(), offset_entries), std::pair(&time_index_.file(), time_entries)}) {
    TRY_VOID(index->truncate(entries));
    TRY(const size_t count, index->count());
    if (count != entries) return false;
  }
  TRY(const auto last, trusted_index_end());
  if (!last || last->position >= position) return false;
  largest_ = largest;
  bytes_since_index_entry_ = static_cast<int64_t>(position - last->position);
  return true;
}

Result<void> Segment::index_batch(const BatchPlace& batch, int32_t index_interval_bytes) {
  if (batch.max_timestamp > largest_.timestamp) largest_ = {batch.max_timestamp, batch.last_offset};
  largest_known_ = true;
  if (batch.position == 0) first_timestamp_ = batch.max_timestamp;
  if (bytes_since_index_entry_ > index_interval_bytes) {
    TRY_VOID(offset_index_.append(batch.last_offset, batch.position));
    TRY_VOID(time_index_.maybe_append(largest_.timestamp, largest_.offset));
    bytes_since_index_entry_ = 0;
  }
  bytes_since_index_entry_ += batch.size;
  return {};
}

Result<bool> Segment::indexes_full(int32_t segment_index_bytes) {
  TRY(const size_t offsets, offset_index_.file().count());
  TRY(const size_t times, time_index_.file().count());
  const auto limit = static_cast<size_t>(segment_index_bytes);
  // One entry of the time index is kept for the last one, which is written when the segment is sealed.
  return offsets >= limit / OffsetIndex::entry_size || times + 1 >= limit / TimeIndex::entry_size;
}

Result<int64_t> Segment::first_timestamp() {
  if (!first_timestamp_ && size_ > 0) {
    TRY(const auto log, file());
    SegmentScanner scanner = scan(*log, 0, ScanDepth::timestamps);
    TRY(const auto first, scanner.next());
    if (first && scanner.position() == 0) first_timestamp_ = first->max_timestamp();
  }
  return first_timestamp_.value_or(record::no_timestamp);
}

Result<TimeIndex::Entry> Segment::largest() {
  if (!largest_known_) {
    TRY_VOID(sane_indexes());
    TRY(largest_, time_index_.last());
    largest_known_ = true;
  }
  return largest_;
}

Result<int64_t> Segment::load_largest_timestamp() {
  TRY(const TimeIndex::Entry entry, largest());
  return entry.timestamp;
}

Result<void> Segment::seal() {
  // A lookup in a sealed segment reads the header, and so notices damage to it.
  recent_ = std::vector<BatchPlace>();
  recent_next_ = 0;
  found_.fill({});
  TRY(const TimeIndex::Entry entry, largest());
  if (entry.timestamp >= 0) TRY_VOID(time_index_.maybe_append(entry.timestamp, entry.offset));
  TRY_VOID(offset_index_.file().seal());
  return time_index_.file().seal();
}

// --- aborted transactions

Result<void> Segment::append_aborted(const AbortedTransaction& entry) {
  TRY_VOID(aborted());
  aborted_->push_back(entry);
  if (aborted_unwritten_) return {};
  return postpone_aborted(TransactionIndex::append(files_, path_of(transaction_index_suffix), entry));
}

Result<void> Segment::write_aborted(std::vector<AbortedTransaction> entries) {
  aborted_ = std::move(entries);
  return postpone_aborted(TransactionIndex::write(files_, path_of(transaction_index_suffix), *aborted_));
}

Result<void> Segment::postpone_aborted(Result<void> written) {
  aborted_unwritten_ = !written && !planted(Fault::aborted_entry_dropped);
  if (!written && io::is_shortage(written.error())) return {};
  return written;
}

Result<const std::vector<AbortedTransaction>*> Segment::aborted() {
  if (aborted_) return &*aborted_;
  auto file = std::move(unread_transaction_index_);
  auto entries = TransactionIndex::read(files_, path_of(transaction_index_suffix), file);
  if (!entries && (io::is_shortage(entries.error()) || entries.error().code == ErrorCode::OPERATION_NOT_ATTEMPTED))
    unread_transaction_index_ = std::move(file);
  TRY(aborted_, std::move(entries));
  return &*aborted_;
}

void Segment::forget_verified() {
  needs_verification_ = size_ > 0;
  verified_.clear();
}

// --- shape

Result<std::optional<OffsetIndex::Entry>> Segment::trusted_index_end() {
  TRY(const bool offsets, offset_index_.sane(size_));
  TRY(const bool times, time_index_.sane());
  if (!offsets || !times) return std::nullopt;
  indexes_checked_ = true;
  TRY(largest_, time_index_.last());
  largest_known_ = true;
  TRY(const auto last, offset_index_.last());
  return last.value_or(OffsetIndex::Entry{base_offset_ - 1, 0});
}

Result<void> Segment::truncate(uint64_t position, int64_t offset) {
  TRY_VOID(sane_indexes());
  TRY(const auto log, file());
  TRY_VOID(offset_index_.truncate_to(offset));
  TRY_VOID(time_index_.truncate_to(offset));
  truncated_ = true;
  TRY_VOID(log->truncate(position));
  size_ = position;
  digest_ = position == 0 ? std::optional(0U) : std::nullopt;
  taken_ = std::min(taken_, position);
  verified_.clear();
  recent_.clear();
  recent_next_ = 0;
  found_.fill({});
  if (position == 0) first_timestamp_.reset();
  bytes_since_index_entry_ = 0;
  // The time index knows the largest timestamp up to its last entry; the rest is walked.
  TRY(largest_, time_index_.last());
  largest_known_ = true;
  TRY(const auto last_entry, offset_index_.last());
  const uint64_t from = last_entry ? last_entry->position : 0;
  SegmentScanner scanner = scan(*log, from, ScanDepth::timestamps);
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) break;
    if (batch->max_timestamp() > largest_.timestamp) largest_ = {batch->max_timestamp(), batch->last_offset()};
  }
  bytes_since_index_entry_ = static_cast<int64_t>(size_ - from);
  return {};
}

Result<void> Segment::start_new_file() {
  file_.reset();
  size_ = 0;
  TRY_VOID(begin_rebuild());
  TRY(file_, files_.open(path_, io::OpenMode::create));
  return truncate(0, base_offset_);
}

Result<void> Segment::rewrite() {
  TRY(const auto log, file());
  Bytes block(std::min<uint64_t>(size_, 1 << 20));
  for (uint64_t position = 0; position < size_; position += block.size()) {
    TRY(const size_t got, log->read_at(position, block));
    TRY_VOID(log->write_at(position, BytesView(block).first(got)));
  }
  return {};
}

Result<void> Segment::change_suffix(std::string_view to) {
  std::string from_suffix = std::exchange(extra_suffix_, std::string(to));
  for (const std::string_view suffix : all_suffixes) {
    const std::string from = io::join(directory_, segment_file_name(base_offset_, suffix) + from_suffix);
    if (!files_.exists(from)) continue;
    TRY_VOID(files_.rename(from, path_of(suffix)));
  }
  path_ = path_of(log_suffix);
  offset_index_.file().rename(path_of(index_suffix));
  time_index_.file().rename(path_of(time_index_suffix));
  return {};
}

std::vector<std::string> Segment::existing_paths() const {
  std::vector<std::string> paths;
  for (const std::string_view suffix : all_suffixes)
    if (files_.exists(path_of(suffix))) paths.push_back(path_of(suffix));
  return paths;
}

Result<void> Segment::files_to_sync(std::vector<std::shared_ptr<io::File>>& to, bool indexes) {
  // An empty one that was never opened since it was made has nothing that the folder's own sync does not bring to disk.
  if (file_ || size_ > 0 || truncated_) {
    TRY(const auto log, file());
    to.push_back(log);
  }
  if (!indexes) return {};
  for (IndexFile* index : {&offset_index_.file(), &time_index_.file()}) {
    TRY(auto written, index->file_to_sync());
    if (written) to.push_back(std::move(written));
  }
  if (aborted_unwritten_) {
    TRY_VOID(TransactionIndex::write(files_, path_of(transaction_index_suffix), *aborted_));
    aborted_unwritten_ = false;
  }
  if (files_.exists(path_of(transaction_index_suffix))) {
    TRY(std::shared_ptr<io::File> transactions, files_.open(path_of(transaction_index_suffix), io::OpenMode::read_write));
    to.push_back(std::move(transactions));
  }
  return {};
}

}  // namespace castellan::log
