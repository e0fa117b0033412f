// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/writer.h"

#include <list>

#include "remote/objects/format/keys.h"
#include "remote/objects/format/stored_segment.h"
#include "remote/objects/upload.h"

namespace castellan::objects {

struct Writer::State {
  explicit State(Surroundings surroundings)
      : around(std::move(surroundings)), buffers(around), completions(around.loop, around.workers) {}

  // A download can be damaged on its way, so one damaged manifest proves nothing.
  void verify(const catalog::SegmentPtr& segment, bool is_second_look, const io::Done<>& done) {
    const auto on_opened = [=, this](const Result<StoredSegment>& stored) {
      if (stored) return verify_sizes(*stored, done);
      if (stored.error().code == ErrorCode::CORRUPT_MESSAGE && !is_second_look) return verify(segment, true, done);
      done(unexpected(stored.error()));
    };
    const auto on_downloaded = [=, this](Result<Bytes> bytes) {
      if (!bytes) return done(unexpected(bytes.error()));
      completions.on_worker([segment, settings = around.settings,
                             text = std::move(*bytes)] { return StoredSegment::open(text, *segment, settings); },
                            on_opened);
    };
    around.store.get(key_stem(*segment, around.settings.key_prefix) + std::string(manifest_suffix), 0,
                     max_manifest_bytes, completions.on_loop<Bytes>(on_downloaded));
  }

  void verify_sizes(const StoredSegment& stored, const io::Done<>& done) {
    const uint64_t log_bytes = stored.manifest().chunks.stored_size();
    const uint64_t index_bytes = stored.manifest().index_position(index_kinds);
    expect_size(stored.key(log_suffix), log_bytes, log_bytes,
                [=, this, key = stored.key(indexes_suffix)](const Result<void>& result) {
                  // The format allows bytes behind the last index.
                  result ? expect_size(key, index_bytes, UINT64_MAX, done) : done(result);
                });
  }

  void expect_size(const std::string& key, uint64_t least, uint64_t most, const io::Done<>& done) {
    around.store.head(key, completions.on_loop<uint64_t>([=](const Result<uint64_t>& size) {
      if (!size) return done(unexpected(size.error()));
      if (*size >= least && *size <= most) return done({});
      done(fail(ErrorCode::CORRUPT_MESSAGE, "{} has {} bytes, but its manifest describes {}", key, *size, least));
    }));
  }

  // Amazon prices a listing of uploads like a PUT. A manifest cannot spare it, because a failed attempt that has one
  // may be written again.
  void remove(const std::string& stem, bool was_finished, const io::Done<>& done) {
    remove_objects(stem, 0, [=, this](const Result<void>& removed) {
      if (!removed || was_finished) return done(removed);
      around.store.abort_uploads(stem + std::string(log_suffix), completions.on_loop(done));
    });
  }

  // The manifest goes first, so that a listing never shows a manifest without its segment.
  void remove_objects(const std::string& stem, size_t step, const io::Done<>& done) {
    static constexpr std::array<std::string_view, 3> order = {manifest_suffix, indexes_suffix, log_suffix};
    if (step == order.size()) return done({});
    around.store.remove(stem + std::string(order[step]), completions.on_loop([=, this](const Result<void>& result) {
      result ? remove_objects(stem, step + 1, done) : done(result);
    }));
  }

  const Surroundings around;
  Guard* guard = nullptr;
  MonotonicTime paid_until;
  PartBuffers buffers;
  std::list<std::unique_ptr<Upload>> uploads;
  io::Completions completions;
};

Writer::Writer(Surroundings surroundings) : state_(std::make_unique<State>(std::move(surroundings))) {}

Writer::~Writer() = default;

void Writer::set_guard(Guard& guard) { state_->guard = &guard; }

void Writer::upload(catalog::SegmentPtr segment, SegmentSource source, io::Done<std::optional<Bytes>> done) {
  if (state_->completions.is_stopped()) return;
  if (state_->guard) source.lineage = state_->guard->on_upload();
  const auto place = state_->uploads.emplace(state_->uploads.end());
  auto end = [this, place, done = std::move(done)](Result<std::optional<Bytes>> result) {
    state_->uploads.erase(place);
    done(std::move(result));
  };
  *place =
      std::make_unique<Upload>(state_->around, state_->paid_until, state_->buffers, std::move(segment), std::move(end));
  (*place)->start(std::move(source));
}

void Writer::verify(const catalog::SegmentPtr& segment, const io::Done<>& done) {
  if (!state_->completions.is_stopped()) state_->verify(segment, false, done);
}

void Writer::remove(const catalog::SegmentPtr& segment, catalog::SegmentState state_before, const io::Done<>& done) {
  if (state_->completions.is_stopped()) return;
  const std::string stem = key_stem(*segment, state_->around.settings.key_prefix);
  const auto on_confirmed = [=, this](const Result<void>& confirmed) {
    confirmed ? state_->remove(stem, state_before == catalog::SegmentState::copy_finished, done) : done(confirmed);
  };
  state_->guard ? state_->guard->confirm_removal(state_->completions.on_loop(on_confirmed)) : on_confirmed({});
}

void Writer::stop() {
  state_->completions.stop();
  state_->uploads.clear();
  state_->buffers.clear();
}

}  // namespace castellan::objects
