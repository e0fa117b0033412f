// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Separates the segments of one partition by the metadata log that gave out their leader epochs. Pure.
//
// Within one *lineage*, equal epochs mean equal records, and the highest epoch is the latest. A cluster that returns to
// a backup gives out the same epochs again, so neither holds between lineages.
//
// The uploads are replayed in the order of their times. A segment that contradicts an earlier one begins a new lineage,
// which inherits what preceded the contradicted upload. Manifests of Apache Kafka and of earlier releases name no
// lineage, so the sorter asks its caller to compare the records where such segments overlap.

#pragma once

#include <map>

#include "remote/catalog/remote_segment.h"

namespace castellan::objects {

struct UploadedSegment {
  catalog::RemoteSegment segment;  // It has leader epochs.
  Uuid lineage;                    // It is zero if the manifest names none.
};

struct Lineage {
  std::vector<catalog::RemoteSegment> segments;  // in the order of their uploads
  Uuid id;                                       // These two are those of the segment that ends last.
  int64_t uploaded_ms = 0;
};

class LineageSorter {
 public:
  // It asks whether two segments have different batches at an offset. The pointers are valid while the sorter lives.
  struct Comparison {
    const catalog::RemoteSegment* earlier = nullptr;
    const catalog::RemoteSegment* later = nullptr;
    int64_t offset = 0;
    friend auto operator<=>(const Comparison&, const Comparison&) = default;
  };

  explicit LineageSorter(std::vector<UploadedSegment> uploads);

  // It returns nothing when all segments are sorted.
  std::optional<Comparison> advance();
  void set_result(const Comparison& comparison, bool differs) { differences_[comparison] = differs; }
  // The order is that of Lineage::uploaded_ms.
  std::vector<Lineage> lineages() const;

 private:
  using Members = std::multimap<int64_t, size_t>;  // indexes of uploads_, by end offset

  // These two may set needed_, and their result is then void.
  std::optional<size_t> first_contradicted(const Members& members, const UploadedSegment& later);
  bool contradicts(const Members& members, const UploadedSegment& earlier, const UploadedSegment& later);
  void place_next();

  std::vector<UploadedSegment> uploads_;
  size_t next_ = 0;
  std::vector<Members> lineages_;  // The first one has got the latest upload.
  std::map<Comparison, bool> differences_;
  std::optional<Comparison> needed_;
};

}  // namespace castellan::objects
