// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/verifier.h"

#include "remote/objects/format/keys.h"

namespace castellan::tier {

void Verifier::verify(const catalog::SegmentPtr& segment, const io::Done<>& done) {
  const io::Done<> finish = [this, done](const Result<void>& result) {
    slots_.release();
    done(result);
  };
  const io::Done<> on_verified = [this, segment, finish](const Result<void>& verified) {
    const Key key{segment->partition, segment->id};
    if (!verified && verified.error().code == ErrorCode::KAFKA_STORAGE_ERROR && !replacements_.contains(key))
      return on_store_error(segment, verified.error(), finish);
    failures_.erase(key);
    finish(verified);
  };
  slots_.acquire([this, segment, on_verified] { writer_.verify(segment, on_verified); });
}

void Verifier::on_store_error(const catalog::SegmentPtr& segment, const Error& error, const io::Done<>& done) {
  constexpr int min_failures = 3;
  const auto key_of = [this](const catalog::RemoteSegment& one, std::string_view suffix) {
    return objects::key_stem(one, objects_.settings.key_prefix).append(suffix);
  };
  std::vector keys{key_of(*segment, objects::log_suffix)};
  if (const catalog::SegmentPtr& newest = catalog_.of(segment->partition).newest_finished())
    keys.push_back(key_of(*newest, objects::indexes_suffix));
  read_any(std::move(keys), [this, key = Key{segment->partition, segment->id}, error, done](bool store_works) {
    if (!store_works) {
      failures_.erase(key);
      return done(unexpected(error));
    }
    const MonotonicTime now = context_.now().monotonic;
    Failures& failures = failures_.try_emplace(key, Failures{.first = now}).first->second;
    const Duration timeout = 2 * context_.server().milliseconds("remote.log.manager.task.interval.ms");
    if (++failures.count < min_failures || now - failures.first < timeout) return done(unexpected(error));
    done(fail(ErrorCode::CORRUPT_MESSAGE, "its copy stays unreadable although the store works: {}", error.message));
  });
}

// It makes both kinds of request that a verification makes.
void Verifier::read_any(std::vector<std::string> keys, const std::function<void(bool)>& done) {
  if (keys.empty()) return done(false);
  const std::string key = std::move(keys.back());
  keys.pop_back();
  const auto on_size = [this, keys, done](const Result<uint64_t>& size) { size ? done(true) : read_any(keys, done); };
  objects_.store.get(key, 0, 1, completions_.on_loop<Bytes>([this, key, on_size](const Result<Bytes>& read) {
    if (read) objects_.store.head(key, completions_.on_loop<uint64_t>(on_size));
    else on_size(unexpected(read.error()));
  }));
}

void Verifier::forget_deleted() {
  const auto is_deleted = [this](const Key& key) { return !catalog_.of(key.first).find(key.second); };
  std::erase_if(failures_, [&](const auto& entry) { return is_deleted(entry.first); });
  std::erase_if(replacements_, is_deleted);
}

}  // namespace castellan::tier
