// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The real file system, clock and entropy of this machine. All may be used from any thread.

#pragma once

#include <climits>
#include <memory>

#include "system/io/clock.h"
#include "system/io/file.h"

namespace castellan::metrics {
class Histogram;
}

namespace castellan::io {

// It opens no file whose descriptor would be `descriptors` or above, as if that were the process's limit: who uses another one finds some left.
// `sync_seconds` observes each sync of a file or directory, and outlives the files.
std::unique_ptr<FileSystem> make_posix_file_system(int descriptors = INT_MAX, metrics::Histogram* sync_seconds = nullptr);
// Without opening the file. Its errors are those that an open would have.
Result<uint64_t> posix_file_size(const std::string& path);
std::unique_ptr<Clock> make_system_clock();
std::unique_ptr<Entropy> make_system_entropy();

}  // namespace castellan::io
