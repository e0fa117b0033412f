// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/folder/folder_store.h"

#include <atomic>

#include "remote/stores/store_thread.h"
#include "system/io/thread_pool.h"

namespace castellan::stores {
namespace {

io::ThreadPool::StartThread threads_named(std::string name) {
  return [name = std::move(name)](size_t number, std::function<void()> work) {
    return start_store_thread(fmt::format("{}-{}", name, number), std::move(work));
  };
}

// Uploads share it, because they may outlive the store.
struct FolderParts {
  Folder folder;
  io::ThreadPool readers{4, threads_named("remote-read")};
  io::ThreadPool writers{4, threads_named("remote-write")};
};

// The file of one upload. Its functions block, and take turns.
class UploadFile {
 public:
  UploadFile(std::shared_ptr<FolderParts> parts, std::string key, uint64_t id)
      : parts_(std::move(parts)), key_(std::move(key)), id_(id) {}

  ~UploadFile() {
    if (!file_) return;
    parts_->writers.run([&folder = parts_->folder, key = key_, id = id_] { folder.abandon(key, id); });
  }

  Result<void> write(uint64_t position, BytesView bytes) {
    const std::lock_guard lock(mutex_);
    TRY_VOID(open());
    TRY_VOID(file_->write_at(position, bytes));
    file_->start_write_back(position, bytes.size());
    written_ += bytes.size();
    return {};
  }

  Result<void> finish(uint64_t size) {
    const std::lock_guard lock(mutex_);
    // It works only once: a second sync could succeed although the first has lost the bytes.
    if (std::exchange(written_, UINT64_MAX) != size)
      return fail(ErrorCode::KAFKA_STORAGE_ERROR, "a part of {} has not been written", key_);
    TRY_VOID(open());
    TRY_VOID(parts_->folder.finish(key_, id_, *file_));
    file_.reset();
    return {};
  }

 private:
  Result<void> open() {
    if (file_) return {};
    TRY(file_, parts_->folder.begin(key_, id_));
    return {};
  }

  std::shared_ptr<FolderParts> parts_;
  std::string key_;
  uint64_t id_;
  std::mutex mutex_;
  std::unique_ptr<io::File> file_;
  uint64_t written_ = 0;
};

class FolderUpload final : public io::ObjectUpload {
 public:
  FolderUpload(io::ThreadPool& threads, std::shared_ptr<UploadFile> file) : threads_(threads), file_(std::move(file)) {}

  void add_part(Bytes part, io::Done<Bytes> done) override {
    const uint64_t position = size_.fetch_add(part.size());
    threads_.run([file = file_, position, part = std::move(part), done = std::move(done)]() mutable {
      const auto written = file->write(position, part);
      done(written ? Result<Bytes>(std::move(part)) : unexpected(written.error()));
    });
  }

  void complete(io::Done<> done) override {
    threads_.run([file = file_, size = size_.load(), done = std::move(done)] { done(file->finish(size)); });
  }

 private:
  io::ThreadPool& threads_;
  std::shared_ptr<UploadFile> file_;
  std::atomic<uint64_t> size_ = 0;
};

// Tasks refer to `this`: the destructor stops the threads.
class FolderStore final : public io::ObjectStore {
 public:
  FolderStore(Folder folder, uint64_t seed) : parts_(new FolderParts{std::move(folder)}), next_id_(seed) {}
  ~FolderStore() override { stop(); }

  void put(std::string key, Bytes content, io::Done<> done) override {
    parts_->writers.run([this, key = std::move(key), content = std::move(content), done = std::move(done)] {
      UploadFile file(parts_, key, next_id_++);
      const auto written = file.write(0, content);
      done(written ? file.finish(content.size()) : written);
    });
  }

  std::shared_ptr<io::ObjectUpload> begin_upload(std::string key) override {
    return std::make_shared<FolderUpload>(parts_->writers,
                                          std::make_shared<UploadFile>(parts_, std::move(key), next_id_++));
  }

  uint64_t part_bytes() const override { return 4 << 20; }

  void get(std::string key, uint64_t position, uint64_t length, io::Done<Bytes> done) override {
    parts_->readers.run([=, this] { done(parts_->folder.get(key, position, length)); });
  }
  void head(std::string key, io::Done<uint64_t> done) override {
    parts_->readers.run([=, this] { done(parts_->folder.head(key)); });
  }
  void remove(std::string key, io::Done<> done) override {
    parts_->writers.run([=, this] { done(parts_->folder.remove(key)); });
  }
  void abort_uploads(std::string key, io::Done<> done) override {
    parts_->writers.run([=, this] { done(parts_->folder.abort_uploads(key)); });
  }
  void list(std::string prefix, io::Done<std::vector<io::ObjectInfo>> done) override {
    parts_->readers.run([=, this] { done(parts_->folder.list(prefix)); });
  }

  void stop() override {
    parts_->readers.stop();
    parts_->writers.stop();
  }

 private:
  const std::shared_ptr<FolderParts> parts_;
  std::atomic<uint64_t> next_id_;
};

}  // namespace

std::unique_ptr<io::ObjectStore> make_folder_store(io::FileSystem& files, std::string root, uint64_t seed) {
  return std::make_unique<FolderStore>(Folder(files, std::move(root)), seed);
}

}  // namespace castellan::stores
