// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Closes a node's directories to the other users of the machine. Earlier releases and Apache Kafka write files that
// every user can read. Any thread.

#pragma once

#include <string>

#include "system/io/file.h"

namespace castellan::node {

// Closes only the folders of partitions if the directory has other folders too, as /tmp does. A failure is logged,
// because a volume's directory can belong to another user.
void close_to_other_users(const io::FileSystem& files, const std::string& directory);

}  // namespace castellan::node
