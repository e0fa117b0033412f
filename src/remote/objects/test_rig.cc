// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/test_rig.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include "remote/objects/format/encryption.h"
#include "remote/objects/format/keys.h"

namespace castellan::objects::testing {

const PemPair& pem_pair(int number, unsigned bits) {
  static std::map<int, PemPair> pairs;
  const auto [pair, is_new] = pairs.try_emplace(number);
  if (!is_new) return pair->second;
  const std::shared_ptr<EVP_PKEY> key(EVP_RSA_gen(bits), EVP_PKEY_free);
  const std::shared_ptr<BIO> memory(BIO_new(BIO_s_mem()), BIO_free);
  const auto take_text = [&] {
    Bytes text(BIO_ctrl_pending(memory.get()));
    BIO_read(memory.get(), text.data(), static_cast<int>(text.size()));
    return text;
  };
  PEM_write_bio_PUBKEY(memory.get(), key.get());
  pair->second.public_key = take_text();
  PEM_write_bio_PrivateKey(memory.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  pair->second.private_key = take_text();
  return pair->second;
}

void add_key_pair(Settings& settings, const std::string& id, int number) {
  const PemPair& pem = pem_pair(number);
  settings.key_pairs[id] = std::make_shared<KeyPair>(must(KeyPair::parse(pem.public_key, pem.private_key)));
  settings.active_key_pair = id;
}

LocalSegment::LocalSegment(int64_t start_offset) {
  segment.topic = "orders";
  segment.partition = {TopicId(Uuid{7, 7}), 2};
  segment.id = Prng(start_offset).uuid();
  segment.start_offset = segment.end_offset = start_offset;
  segment.epochs = {{3, start_offset}};
  source.leader_epochs = {{3, 0}};
  source.index_interval_bytes = 2000;
}

void LocalSegment::add(const Bytes& batch, int64_t end_offset) {
  positions.push_back(bytes.size());
  bytes.insert(bytes.end(), batch.begin(), batch.end());
  segment.size = static_cast<int32_t>(bytes.size());
  segment.end_offset = end_offset;
  segment.max_timestamp = 10 * (end_offset - 1);
}

void LocalSegment::add_batches(int count, int records, size_t value_bytes, record::Compression codec) {
  Prng random(segment.end_offset);
  for (int i = 0; i < count; ++i) {
    const int64_t base = segment.end_offset;
    record::BatchBuilder builder({.base_offset = base, .leader_epoch = 3, .compression = codec});
    Bytes value(value_bytes);
    for (int64_t offset = base; offset < base + records; ++offset) {
      for (uint8_t& byte : value) byte = 'a' + random.below(4);
      builder.append(10 * offset, std::nullopt, BytesView(value));
    }
    add(builder.finish(), base + records);
  }
}

LocalSegment usual_segment(int64_t start_offset) {
  LocalSegment local(start_offset);
  local.add_batches(40, 5, 200);
  return local;
}

Rig::Rig(uint64_t seed) : random_(seed) {
  settings.key_prefix = "tiered/";
  settings.chunk_size = 1000;
  settings.block_bytes = 4096;
  store.set_part_bytes(10000);
  store.fault_when([this](Operation operation, const std::string& key) {
    requests.push_back({operation, key});
    return decide_ ? decide_(operation, key) : StoreFault::none;
  });
}

// The store must not schedule a task while the queue is destroyed.
Rig::~Rig() { store.stop(); }

Writer& Rig::writer() { return writer_ ? *writer_ : writer_.emplace(surroundings()); }

Reader& Rig::reader() {
  if (reader_) return *reader_;
  reader_.emplace(Surroundings{store, reader_files ? *reader_files : files, *this, *this, *this, deadlines, settings},
                  "/cache");
  reader_->on_progress = [this](const TopicIdPartition& /*partition*/) { ++progress_count_; };
  return *reader_;
}

bool Rig::step() {
  if (posted_.empty() && tasks_.empty()) return false;
  Task task;
  if (tasks_.empty() || (!posted_.empty() && random_.chance(0.5))) {
    task = std::move(posted_.front());
    posted_.pop_front();
  } else {
    std::swap(tasks_[random_.below(tasks_.size())], tasks_.back());
    task = std::move(tasks_.back());
    tasks_.pop_back();
  }
  task();
  return true;
}

void Rig::settle() {
  for (int steps = 0; step(); ++steps) {
    if (steps > 1'000'000) throw std::runtime_error("the tasks do not end");
  }
}

void Rig::advance(Duration time) {
  const MonotonicTime end = now_ + time;
  for (settle(); deadlines.next() <= end; settle()) deadlines.run_due(now_ = std::max(now_, deadlines.next()));
  now_ = end;
}

bool Rig::run_until_progress() {
  for (const uint64_t before = progress_count_; progress_count_ == before;) {
    if (!step()) return false;
  }
  return true;
}

void Rig::inject(Operation operation, std::string_view suffix, StoreFault fault, int times) {
  decide_ = [=, left = times](Operation actual, const std::string& key) mutable {
    return actual == operation && key.ends_with(suffix) && left-- > 0 ? fault : StoreFault::none;
  };
}

int Rig::count(Operation operation, std::string_view suffix) const {
  return static_cast<int>(std::ranges::count_if(
      requests, [&](const Request& one) { return one.operation == operation && one.key.ends_with(suffix); }));
}

Bytes& Rig::object(const catalog::RemoteSegment& segment, std::string_view suffix) {
  return bucket.objects.at(key_stem(segment, settings.key_prefix) + std::string(suffix));
}

SegmentSource Rig::source_of(const LocalSegment& local) {
  const std::string path = fmt::format("/{}.log", local.segment.start_offset);
  must(files.replace_file(path, local.bytes));
  SegmentSource source = local.source;
  source.file = must(files.open(path, io::OpenMode::read_only));
  source.size = local.segment.size;
  return source;
}

Result<std::optional<Bytes>> Rig::upload(const LocalSegment& local) {
  Result<std::optional<Bytes>> outcome = fail(ErrorCode::REQUEST_TIMED_OUT, "the upload has not ended");
  writer().upload(local.shared(), source_of(local), [&](auto result) { outcome = std::move(result); });
  settle();
  return outcome;
}

catalog::SegmentPtr Rig::uploaded(const LocalSegment& local) {
  auto segment = std::make_shared<catalog::RemoteSegment>(local.segment);
  segment->custom_metadata = must(upload(local));
  requests.clear();
  return segment;
}

Result<void> Rig::verify(const catalog::SegmentPtr& segment) {
  Result<void> outcome = fail(ErrorCode::REQUEST_TIMED_OUT, "the verification has not ended");
  writer().verify(segment, [&](Result<void> result) { outcome = std::move(result); });
  settle();
  return outcome;
}

Result<void> Rig::remove(const catalog::SegmentPtr& segment) {
  Result<void> outcome = fail(ErrorCode::REQUEST_TIMED_OUT, "the removal has not ended");
  writer().remove(segment, catalog::SegmentState::copy_started,
                  [&](Result<void> result) { outcome = std::move(result); });
  settle();
  return outcome;
}

Result<Reader::Read> Rig::read(const catalog::SegmentPtr& segment, int64_t offset, uint32_t max_bytes, int64_t limit,
                               bool min_one_batch) {
  return wait_for([&] { return reader().read(segment, offset, max_bytes, limit, min_one_batch, nullptr); });
}

Rig::Consumed Rig::consume(const catalog::SegmentPtr& segment, int64_t offset, uint32_t max_bytes) {
  for (Consumed consumed{.end_offset = offset};;) {
    const auto got = read(segment, consumed.end_offset, max_bytes);
    if (!got) consumed.outcome = unexpected(got.error());
    if (!got || got->data.length == 0) return consumed;
    const Bytes bytes = must(got->data.load());
    consumed.bytes.insert(consumed.bytes.end(), bytes.begin(), bytes.end());
    consumed.end_offset = got->end_offset;
  }
}

}  // namespace castellan::objects::testing
