// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The manifests and the indexes of the segments that are being read. Each is downloaded when it is first asked for.
// Errors are those of the reader's lookups.
//
// Owner: Reader, under its mutex.

#pragma once

#include "remote/objects/cache/read_context.h"
#include "remote/objects/format/stored_segment.h"

namespace castellan::objects {

class MetadataCache {
 public:
  explicit MetadataCache(ReadContext& context) : context_(context) {}

  Result<std::shared_ptr<const StoredSegment>> manifest(const catalog::SegmentPtr& segment);
  // If the indexes are missing or damaged, the result is empty, and a scan begins at the start of the segment.
  Result<std::shared_ptr<SeekIndex>> seek_index(const catalog::SegmentPtr& segment);
  Result<std::shared_ptr<const SegmentIndexes>> indexes(const catalog::SegmentPtr& segment);

  // The segment's objects look damaged. The cause may be a manifest that was damaged on its way.
  void doubt_manifest(const Uuid& segment);
  void forget(const Uuid& segment) { entries_.erase(segment); }
  uint64_t memory_bytes() const;

 private:
  template <class T>
  struct Slot {
    std::shared_ptr<T> value;
    bool is_loading = false;
    std::optional<Failure> failure;
  };
  struct Entry {
    Slot<const StoredSegment> manifest;
    Slot<SeekIndex> seek_index;
    Slot<const SegmentIndexes> indexes;
  };
  template <class T>
  struct Request {
    catalog::SegmentPtr segment;
    std::string key;
    ByteRange range;
    // It runs on a worker. After an error other than RESOURCE_NOT_FOUND, the download is repeated once.
    std::function<Result<std::remove_const_t<T>>(const Result<Bytes>& bytes, bool is_last_attempt)> decode;
  };

  template <class T, class MakeRequest>
  Result<std::shared_ptr<T>> get(const Uuid& segment, Slot<T> Entry::* member, const MakeRequest& make_request);
  template <class T>
  void download(const std::shared_ptr<Slot<T>>& slot, const Request<T>& request, bool is_last_attempt);

  ReadContext& context_;
  std::map<Uuid, std::shared_ptr<Entry>> entries_;
};

}  // namespace castellan::objects
