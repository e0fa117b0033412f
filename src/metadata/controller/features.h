// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// UpdateFeatures: raises and lowers the finalized level of features (KIP-584, KIP-778, KIP-1022). All of a request or
// nothing. A downgrade removes what the lower levels cannot store (metadata/controller/downgrade.h), and lists it in the
// response's ErrorMessage.

#pragma once

#include "metadata/controller/context.h"

namespace castellan::wire {
struct UpdateFeaturesRequest;
}

namespace castellan::controller {

ControllerResult update_features(const Context& context, const wire::UpdateFeaturesRequest& request, int16_t version);

// What ELR needs before it is switched on: min.insync.replicas set for the whole cluster and for no broker.
// Returns lines for the operator about the brokers whose value changes, or may change.
std::vector<std::string> append_elr_safety_records(const Context& context, MetadataRecords& records);

}  // namespace castellan::controller
