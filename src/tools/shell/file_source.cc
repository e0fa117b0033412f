// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/shell/file_source.h"

#include <ostream>

#include "metadata/history/batch_replay.h"
#include "tools/dump_log/batch_file.h"
#include "tools/exceptions.h"

namespace castellan::cli {

namespace {

class FileSource final : public MetadataSource {
 public:
  FileSource(io::FileSystem& files, std::string path, std::unique_ptr<io::FileLock> lock, std::ostream& warnings)
      : files_(files), path_(std::move(path)), lock_(std::move(lock)), warnings_(warnings) {}

  Result<image::ImagePtr> latest() override {
    if (!whole_) {
      TRY(whole_, named(read(std::nullopt)));
    }
    return whole_;
  }
  Result<image::ImagePtr> at(Offset offset) override { return named(read(offset)); }
  Result<Offset> offset_at(WallTime time) override {
    TRY(BatchFile file, BatchFile::open(files_, path_));
    std::optional<Offset> last;
    for (uint64_t position = 0;;) {
      TRY(const auto bytes, file.at(position, file.size()));
      if (!bytes || bytes->size() < record::batch_header_size) break;
      const record::BatchView batch(*bytes);
      if (batch.max_timestamp() > time.milliseconds) break;
      last = Offset{batch.next_offset() - 1};
      position += bytes->size();
    }
    if (!last) return mistake("{} has no record from {} or before", path_, history::time_text(time));
    return *last;
  }

  bool changes() const override { return false; }
  Result<image::ImagePtr> next() override {
    return mistake("a file does not change: watch needs --controllers or --bootstrap-controller");
  }

 private:
  Result<image::ImagePtr> named(Result<image::ImagePtr> image) const {
    if (image) return image;
    return unexpected(image.error().with_context(path_));
  }

  Result<image::ImagePtr> read(std::optional<Offset> last) {
    TRY(BatchFile file, BatchFile::open(files_, path_));
    history::BatchReplay replay;
    bool is_snapshot = false;
    for (uint64_t position = 0; !last || replay.next_offset() <= *last;) {
      TRY(const auto bytes, file.at(position, file.size()));
      if (!bytes && last)
        return mistake("offset {} is not in it: it ends before offset {}", *last, replay.next_offset());
      if (!bytes) break;
      if (bytes->size() < record::batch_header_size) return mistake("the batch at position {} is damaged", position);
      const record::BatchView batch(*bytes);
      if (position == 0) {
        is_snapshot = history::is_snapshot_header(batch);
        if (last && is_snapshot) return mistake("a snapshot has no earlier offsets: use a log segment or the cluster");
        if (last && last->value < batch.base_offset())
          return mistake("offset {} is not in it: it begins at offset {}", *last, batch.base_offset());
      }
      position += bytes->size();
      TRY_VOID(is_snapshot ? replay.add_snapshot_batch(batch)
               : last      ? replay.add_log_batch(batch, *last)
                           : replay.add_log_batch(batch));
    }
    if (is_snapshot) replay.end_snapshot();
    if (const size_t skipped = replay.take_skipped(); skipped > 0) {
      warnings_ << fmt::format("{} records of {} are skipped: they depend on earlier files, or cannot be read\n",
                               skipped, path_);
    }
    return replay.image();
  }

  io::FileSystem& files_;
  std::string path_;
  std::unique_ptr<io::FileLock> lock_;
  std::ostream& warnings_;
  image::ImagePtr whole_;
};

}  // namespace

Result<std::unique_ptr<MetadataSource>> open_file_source(io::FileSystem& files, const std::string& path,
                                                         std::ostream& warnings) {
  const std::string lock_path = io::join(io::parent(io::parent(path)), ".lock");
  Result<std::unique_ptr<io::FileLock>> lock(nullptr);
  if (files.exists(lock_path)) lock = files.lock(lock_path);
  if (!lock) {
    return mistake(
        "{}. No broker or controller may use the directory meanwhile: stop it, copy the file elsewhere, or read the "
        "running cluster with --bootstrap-controller.",
        lock.error().message);
  }
  return std::make_unique<FileSource>(files, path, std::move(*lock), warnings);
}

}  // namespace castellan::cli
