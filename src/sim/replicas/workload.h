// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The clients of a world of brokers, as the world sees them. One thread.

#pragma once

#include "metadata/image/image.h"

namespace castellan::sim {

// Where clients learn who leads what.
class MetadataSource {
 public:
  virtual ~MetadataSource() = default;
  virtual const image::ImagePtr& image() const = 0;
};

class Workload {
 public:
  virtual ~Workload() = default;
  // How often the producer that has got least far was acknowledged.
  virtual int acknowledged_by_the_slowest() const = 0;
  // Nothing new is begun.
  virtual void finish() = 0;
  virtual bool finished() const = 0;
};

}  // namespace castellan::sim
