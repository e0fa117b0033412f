// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/first_catalog.h"

#include "common/logging/logger.h"

namespace castellan::tier {

std::string FirstCatalog::path() const {
  return io::join(context_.static_server().metadata_log_dir, "castellan.bucket-unclaimed");
}

void FirstCatalog::on_first_image(TopicId catalog) {
  if (!catalog.value.is_zero() && !context_.files.exists(path())) return;
  id_ = catalog;
  const auto file = context_.files.open(path(), io::OpenMode::create);
  sync_change(file ? Result<void>() : unexpected(file.error()));
}

void FirstCatalog::on_image(TopicId catalog) {
  if (id_ == TopicId()) id_ = catalog;
}

void FirstCatalog::on_decided() {
  if (id_ && context_.files.exists(path())) sync_change(context_.files.remove(path()));
}

void FirstCatalog::sync_change(const Result<void>& changed) {
  if (!changed) return logging::server.warn("{}", changed.error().message);
  context_.workers.run([&files = context_.files, folder = io::parent(path())] {
    if (const auto synced = files.sync_directory(folder); !synced) logging::server.warn("{}", synced.error().message);
  });
}

}  // namespace castellan::tier
