// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Verifies remote segments for the whole broker, a few at a time, so that consumers' downloads do not wait behind them.
//
// A store error is ambiguous: the store may be down, or one copy may be unusable for good, as after the loss of its
// key. A copy counts as bad once it has kept failing for two task intervals while the store served other requests.
//
// Owner: RemoteLogManager. Reactor 0. No callback runs inside the call that passes it, or after stop().

#pragma once

#include "broker/tier/slots.h"
#include "remote/catalog/catalog.h"
#include "remote/objects/writer.h"
#include "replica/manager/context.h"
#include "system/io/completions.h"

namespace castellan::tier {

class Verifier {
 public:
  Verifier(store::Context& context, objects::Surroundings objects, objects::Writer& writer,
           const catalog::Catalog& catalog)
      : context_(context), objects_(std::move(objects)), writer_(writer), catalog_(catalog) {}

  // KAFKA_STORAGE_ERROR means that the outcome is unknown. Every other error means that the copy is bad.
  void verify(const catalog::SegmentPtr& segment, const io::Done<>& done);
  // This broker has uploaded that segment in place of a bad one. Store errors never make it bad, because a third
  // upload would fail in the same way.
  void on_replaced(const catalog::RemoteSegment& segment) { replacements_.emplace(segment.partition, segment.id); }
  void forget_deleted();
  void stop() { completions_.stop(); }

 private:
  static constexpr int64_t max_running = 8;
  using Key = std::pair<TopicIdPartition, Uuid>;
  struct Failures {
    MonotonicTime first;
    int count = 0;
  };

  void on_store_error(const catalog::SegmentPtr& segment, const Error& error, const io::Done<>& done);
  void read_any(std::vector<std::string> keys, const std::function<void(bool)>& done);

  store::Context& context_;
  const objects::Surroundings objects_;
  objects::Writer& writer_;
  const catalog::Catalog& catalog_;
  Slots slots_{[] { return max_running; }};
  std::map<Key, Failures> failures_;  // in a row, while the store worked
  std::set<Key> replacements_;
  io::Completions completions_{objects_.loop, objects_.workers};
};

}  // namespace castellan::tier
