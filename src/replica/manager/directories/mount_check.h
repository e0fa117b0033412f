// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Notices a log directory whose disk was unmounted while the broker runs.
// Reactor 0. The check only calls stat, and changes nothing.

#pragma once

#include "replica/manager/directories/log_directories.h"

namespace castellan::store {

// Fails if the online directory has lost its meta.properties. After an unmount a new folder would lie on the file
// system of the mount point, and the next mount would hide it.
Result<void> check_still_mounted(const io::FileSystem& files, const LogDirectories::Directory& directory);

}  // namespace castellan::store
