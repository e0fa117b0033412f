// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Uploads, verifies and removes the three objects of a segment (doc/internals/formats/remote-objects.md).
//
// One thread: the loop. `done` runs there, never inside the call and never after stop(). Nothing is tried again here,
// and a failed upload leaves its objects to remove().

#pragma once

#include "remote/catalog/remote_segment.h"
#include "remote/objects/segment_source.h"
#include "remote/objects/surroundings.h"

namespace castellan::objects {

class Writer {
 public:
  // It knows whether this cluster owns the bucket.
  class Guard {
   public:
    virtual ~Guard() = default;
    // It returns the lineage for the manifest.
    virtual Uuid on_upload() = 0;
    // `done` may run inside the call, and must not call the guard.
    virtual void confirm_removal(io::Done<> done) = 0;
  };

  explicit Writer(Surroundings surroundings);
  ~Writer();

  // The guard lives until stop().
  void set_guard(Guard& guard);

  // It checks each batch and the digest while it reads, and builds the offset and time indexes from that scan. Then it
  // asks the store for the size of each object. It holds two parts of the store in memory.
  // The result is the custom metadata, if the settings ask for any.
  // CORRUPT_MESSAGE: the local segment is damaged, and no manifest was written.
  // OPERATION_NOT_ATTEMPTED: it was cancelled. KAFKA_STORAGE_ERROR: the store or the disk has failed.
  void upload(catalog::SegmentPtr segment, SegmentSource source, io::Done<std::optional<Bytes>> done);

  // Success: the manifest names this segment, this broker has its key, and the other two objects have their sizes.
  // RESOURCE_NOT_FOUND or CORRUPT_MESSAGE: the remote copy is certainly bad. KAFKA_STORAGE_ERROR: that is unknown.
  void verify(const catalog::SegmentPtr& segment, const io::Done<>& done);

  // It removes the three objects, the manifest first. It also aborts unfinished multipart uploads, unless the catalog
  // had the segment in copy_finished before this deletion.
  void remove(const catalog::SegmentPtr& segment, catalog::SegmentState state_before, const io::Done<>& done);

  void stop();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace castellan::objects
