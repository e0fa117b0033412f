// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The cluster's metadata as a tree: /image/topics/byName/orders/0, /image/cluster/brokers/1, /image/configs/TOPIC:orders/retention.ms...

#pragma once

#include "tools/shell/node.h"
#include "metadata/image/image.h"

namespace castellan::cli {

// `image` must outlive the tree.
ShellNode metadata_tree(const image::Image& image);

}  // namespace castellan::cli
