// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Notes in the metadata log whose request has caused a change (protocol/wire/author.h). Pure.

#pragma once

#include "metadata/controller/result.h"
#include "metadata/quorum/metadata_node.h"
#include "protocol/wire/author.h"

namespace castellan::quorum {

// Returns nothing for a request of this process.
std::optional<wire::Author> author_of(const MetadataRequest& request);
// Adds the author to the first encoded record, unless the request is one by which nodes run the cluster.
void add_author(const MetadataRequest& request, controller::ControllerResult& result);

}  // namespace castellan::quorum
