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

// Stores min.insync.replicas for the cluster. A 1 counts as chosen with `is_chosen`, or if this controller's file has the setting.
void append_cluster_min_isr(const Context& context, int64_t value, bool is_chosen, MetadataRecords& records);
// Replaces a value of the cluster that nobody chose by the higher one of this broker's file.
void adopt_min_isr_of(const Context& context, const image::BrokerRegistration& broker, ControllerResult& result);

}  // namespace castellan::controller
