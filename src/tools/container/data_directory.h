// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Where a container keeps its data when no setting says so. The three images differ: apache/kafka writes below /tmp,
// cp-kafka to /var/lib/kafka/data and Bitnami's to /bitnami/kafka/data. The variables of the first two look alike.

#pragma once

#include "tools/container/properties.h"

namespace castellan::cli {

// Sets log.dirs, or leaves the default below /tmp. A directory that is formatted always goes before an empty one.
void choose_data_directory(ContainerPlan& plan, const std::string& root, bool is_bitnami, const io::FileSystem& files);

}  // namespace castellan::cli
