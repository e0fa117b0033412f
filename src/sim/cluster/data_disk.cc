// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/data_disk.h"

#include "log/directory/checkpoints.h"
#include "log/directory/partition_folder.h"
#include "sim/node.h"

#include <cerrno>

namespace castellan::sim::cluster {

class DataDisk::OpenFile final : public io::File {
 public:
  OpenFile(DataDisk& disk, std::unique_ptr<io::File> file)
      : disk_(disk), file_(std::move(file)), target_(disk.target(file_->path())) {
    ++disk_.open_files_;
  }
  ~OpenFile() override { --disk_.open_files_; }

  Result<size_t> read_at(uint64_t position, std::span<uint8_t> buffer) const override {
    TRY_VOID(disk_.begin(FileOperation::read, target_));
    return file_->read_at(position, buffer);
  }

  using File::write_at;
  // As write(2) does: what fits is written, and the rest fails.
  Result<void> write_at(uint64_t position, BytesView bytes) override {
    TRY_VOID(disk_.begin(FileOperation::write, target_));
    auto& free_pages = target_.faults.free_pages;
    if (!free_pages) return file_->write_at(position, bytes);
    const uint64_t had = disk_.pages(*file_->size());
    const uint64_t limit = (had + *free_pages) * disk_.environment_.plan.page_bytes;
    const size_t fits = std::min<uint64_t>(bytes.size(), limit - std::min(limit, position));
    if (fits > 0) TRY_VOID(file_->write_at(position, bytes.first(fits)));
    *free_pages -= disk_.pages(*file_->size()) - had;
    if (fits < bytes.size()) return disk_.failure(FileOperation::write, target_, ENOSPC);
    return {};
  }

  Result<void> truncate(uint64_t size) override {
    TRY_VOID(disk_.begin(FileOperation::truncate, target_));
    const uint64_t had = disk_.pages(*file_->size());
    release_pages(target_.faults, had - std::min(had, disk_.pages(size)));
    return file_->truncate(size);
  }

  Result<void> sync() override {
    auto begun = disk_.begin(FileOperation::sync, target_);
    if (begun) return file_->sync();
    if (disk_.detached) return begun;
    // The file in memory then forgets what it has not written, as Linux does.
    disk_.memory_.fail_when([](auto, const std::string&) { return std::optional(EIO); });
    CHECK(!file_->sync().has_value());
    disk_.memory_.fail_when(nullptr);
    return begun;
  }

  void forget_cached(uint64_t position) const override {
    if (!disk_.detached) file_->forget_cached(position);
  }
  Result<uint64_t> size() const override { return file_->size(); }
  void store_checksum(uint32_t checksum) override {
    if (!disk_.detached) file_->store_checksum(checksum);
  }
  std::optional<uint32_t> stored_checksum() const override { return file_->stored_checksum(); }
  const std::string& path() const override { return file_->path(); }

 private:
  DataDisk& disk_;
  std::shared_ptr<io::File>
      file_;  // shared, so that a cold read can be left to another thread (system/io/cached_reads.h)
  Target target_;
};

void DataDisk::observe_segment_write(const std::string& path, BytesView bytes) {
  if (detached) return;
  environment_.segment_writes.on_write(broker_, path, bytes, environment_.flipped_headers, environment_.report);
}

void DataDisk::clear_faults() {
  for (auto& [directory, faults] : faults_) faults = {};
  descriptor_limit.reset();
  changes_until_kill.reset();
}

bool DataDisk::is_full() const {
  return std::ranges::any_of(faults_, [](const auto& entry) { return entry.second.free_pages.has_value(); });
}

bool DataDisk::is_failing() const {
  return descriptor_limit || std::ranges::any_of(faults_, [](const auto& entry) {
           return entry.second.sync_failure > 0 || entry.second.io_error > 0;
         });
}

bool DataDisk::is_metadata(const std::string& path) const {
  return metadata_files != nullptr && path.starts_with(Node::directory);
}

DataDisk::Target DataDisk::target(const std::string& path) {
  return {path, kind_of_file(path), faults_[path.substr(0, path.find('/', 1))]};
}

std::unexpected<Error> DataDisk::failure(FileOperation operation, const Target& target, int error_number) {
  ++failures_;
  if (target.path.contains(log::log_start_name)) ++environment_.log_start_failures;
  environment_.coverage.count(operation, target.kind, true);
  constexpr std::array actions{"open",   "read",  "write", "truncate", "sync", "list", "make the directory",
                               "remove", "rename"};
  Error error = io::storage_error(actions.at(static_cast<size_t>(operation)), target.path, error_number);
  if (environment_.trace) environment_.trace("disk of broker {}: {}", environment_.running_broker, error.message);
  return unexpected(std::move(error));
}

Result<void> DataDisk::begin(FileOperation operation, const Target& target) {
  using enum FileOperation;
  if (!detached && !is_in_writer && before_operation) before_operation(operation, target.kind);
  const bool changes = operation != read && operation != list;
  if (changes && !detached && changes_until_kill && --*changes_until_kill <= 0) {
    changes_until_kill.reset();
    detached = true;
    if (environment_.trace) environment_.trace("the kill comes before a change of {}", target.path);
    on_kill();
  }
  if (detached) return unexpected(io::storage_error("use", target.path, EIO));
  environment_.coverage.count(operation, target.kind, false);
  if (changes) memory_.set_time(environment_.wall_ms());
  const Faults& faults = target.faults;
  if (faults.io_error > 0 && environment_.random.chance(faults.io_error)) return failure(operation, target, EIO);
  if (operation == sync && faults.sync_failure > 0 && environment_.random.chance(faults.sync_failure))
    return failure(operation, target, ENOSPC);
  return {};
}

Result<void> DataDisk::take_descriptor(FileOperation operation, const Target& target) {
  TRY_VOID(begin(operation, target));
  if (descriptor_limit && open_files_ >= *descriptor_limit) return failure(operation, target, EMFILE);
  return {};
}

uint64_t DataDisk::pages(uint64_t bytes) const {
  return (bytes + environment_.plan.page_bytes - 1) / environment_.plan.page_bytes;
}

uint64_t DataDisk::pages_of(const std::string& path) {
  if (memory_.is_directory(path)) return 1;
  const auto file = memory_.open(path, io::OpenMode::read_only);
  return file ? pages(*(*file)->size()) : 0;
}

void DataDisk::release_pages(Faults& faults, uint64_t pages) {
  if (faults.free_pages && !faults.loses_freed_pages) *faults.free_pages += pages;
}

Result<std::unique_ptr<io::File>> DataDisk::open(const std::string& path, io::OpenMode mode) {
  if (is_metadata(path)) return metadata_files->open(path, mode);
  const Target file = target(path);
  TRY_VOID(take_descriptor(FileOperation::open, file));
  const bool may_create = mode == io::OpenMode::create || mode == io::OpenMode::create_new;
  if (environment_.plan.files_need_space && file.faults.free_pages == 0U && may_create && !memory_.exists(path)) {
    environment_.coverage.count(Feature::refused_files);
    return failure(FileOperation::open, file, ENOSPC);
  }
  if (file.kind == FileKind::segment && !memory_.exists(path)) environment_.coverage.count(Feature::segments_created);
  TRY(auto opened, memory_.open(path, mode));
  return std::make_unique<OpenFile>(*this, std::move(opened));
}

Result<std::vector<io::DirectoryEntry>> DataDisk::list(const std::string& path) const {
  if (is_metadata(path)) return metadata_files->list(path);
  auto& self = const_cast<DataDisk&>(*this);  // a failure is counted
  TRY_VOID(self.take_descriptor(FileOperation::list, self.target(path)));
  return memory_.list(path);
}

Result<void> DataDisk::make_directories(const std::string& path) {
  const Target folder = target(path);
  TRY_VOID(begin(FileOperation::make_directory, folder));
  if (auto& free_pages = folder.faults.free_pages; free_pages && !memory_.exists(path)) {
    if (*free_pages == 0) {
      environment_.coverage.count(Feature::refused_folders);
      return failure(FileOperation::make_directory, folder, ENOSPC);
    }
    --*free_pages;
  }
  return memory_.make_directories(path);
}

Result<void> DataDisk::remove(const std::string& path) {
  const Target file = target(path);
  TRY_VOID(begin(FileOperation::remove, file));
  const uint64_t freed = file.faults.free_pages ? pages_of(path) : 0;
  const bool is_segment = (path.ends_with(".log") || path.ends_with(".log.deleted")) && memory_.exists(path);
  if (path.ends_with(log::incomplete_copy_mark) && !path.contains("-future/"))
    environment_.coverage.count(Feature::moves_finished);
  TRY_VOID(memory_.remove(path));
  if (environment_.trace && is_segment)
    environment_.trace("disk of broker {}: {} is removed", environment_.running_broker, path);
  if (is_segment) environment_.coverage.count(Feature::segments_deleted);
  release_pages(file.faults, freed);
  return {};
}

Result<void> DataDisk::remove_all(const std::string& path) {
  if (memory_.is_directory(path)) {
    TRY(const auto entries, list(path));
    for (const io::DirectoryEntry& entry : entries) TRY_VOID(remove_all(io::join(path, entry.name)));
  }
  return remove(path);
}

Result<void> DataDisk::rename(const std::string& from, const std::string& to) {
  const Target file = target(from);
  TRY_VOID(begin(FileOperation::rename, file));
  const uint64_t freed = file.faults.free_pages ? pages_of(to) : 0;
  TRY_VOID(memory_.rename(from, to));
  if (environment_.trace && (from.contains(".log") || file.kind == FileKind::partition_folder))
    environment_.trace("disk of broker {}: {} is renamed to {}", environment_.running_broker, from, io::base_name(to));
  release_pages(file.faults, freed);
  if (from.ends_with(".log.swap")) environment_.coverage.count(Feature::segments_compacted);
  return {};
}

Result<void> DataDisk::sync_directory(const std::string& path) {
  TRY_VOID(take_descriptor(FileOperation::sync, target(path)));
  return memory_.sync_directory(path);
}

Result<void> DataDisk::set_modified_ms(const std::string& path, int64_t ms) {
  if (detached) return unexpected(io::storage_error("use", path, EIO));
  return memory_.set_modified_ms(path, ms);
}

Result<io::DiskSpace> DataDisk::disk_space(const std::string& path) const {
  TRY(auto space, memory_.disk_space(path));
  space.total_bytes = environment_.plan.volume_bytes;
  const auto found = faults_.find(path.substr(0, path.find('/', 1)));
  if (found != faults_.end() && found->second.free_pages)
    space.usable_bytes = *found->second.free_pages * environment_.plan.page_bytes;
  return space;
}

}  // namespace castellan::sim::cluster
