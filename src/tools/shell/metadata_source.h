// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where the metadata shell gets its images: a file (file_source.h) or a running cluster (cluster_source.h).
// Calls block. One thread.

#pragma once

#include "common/base/result.h"
#include "metadata/image/image.h"

namespace castellan::cli {

class MetadataSource {
 public:
  virtual ~MetadataSource() = default;

  // With everything that is committed now.
  virtual Result<image::ImagePtr> latest() = 0;
  // After the record at `offset`. The error says which offsets there are.
  virtual Result<image::ImagePtr> at(Offset offset) = 0;
  // Returns the last offset that was written at or before that time. The error says how far back the log reaches.
  virtual Result<Offset> offset_at(WallTime time) = 0;
  virtual bool changes() const = 0;
  // One batch later than the last result of latest() or next(). Null if none was committed within a moment.
  virtual Result<image::ImagePtr> next() = 0;
};

}  // namespace castellan::cli
