// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/partitions/sendable.h"

#include <sys/stat.h>

namespace castellan::store {

Result<wire::Records> sendable(const log::FetchData& data) {
  constexpr uint32_t copy_below_bytes = 16 << 10;
  if (!data.file || data.length == 0) return wire::Records::empty();
  if (data.length >= copy_below_bytes && !data.corrected_epoch) {
    auto [fd, owner] = data.file->descriptor();
    // Where sendfile meets the end of the file, the connection has to be closed.
    struct stat status{};
    if (fd >= 0 && (::fstat(fd, &status) != 0 || std::cmp_greater_equal(status.st_size, data.position + data.length))) {
      return wire::Records::of_file(
          {.owner = std::move(owner), .fd = fd, .position = data.position, .length = data.length});
    }
  }
  TRY(Bytes bytes, data.load());
  if (bytes.size() < data.length) {
    return fail(ErrorCode::KAFKA_STORAGE_ERROR, Cause::not_found, "{} became shorter while it was in use",
                data.file->path());
  }
  return wire::Records::of_bytes(std::move(bytes));
}

}  // namespace castellan::store
