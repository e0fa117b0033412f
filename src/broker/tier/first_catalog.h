// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Records that this broker was in the cluster before the catalog existed. Nothing is uploaded before the first catalog,
// so an empty bucket beside that catalog is no sign of a wrong prefix.
//
// A file in the metadata log directory keeps the fact across restarts, until the broker's first decision about the
// bucket. An error of the disk is logged. Without the file, the broker may ask for a take-over that is not needed.
//
// Owner: Ownership. Reactor 0.

#pragma once

#include "replica/manager/context.h"

namespace castellan::tier {

class FirstCatalog {
 public:
  explicit FirstCatalog(store::Context& context) : context_(context) {}

  // `catalog` is zero while __remote_log_metadata does not exist.
  void on_first_image(TopicId catalog);
  void on_image(TopicId catalog);
  // Uploads may begin, and a later process cannot know whether the catalog still has them.
  void on_decided();

  bool is(TopicId catalog) const { return id_ == catalog; }

 private:
  std::string path() const;
  void sync_change(const Result<void>& changed);

  store::Context& context_;
  std::optional<TopicId> id_;  // It is zero while the catalog is awaited.
};

}  // namespace castellan::tier
