// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Brokers, controllers, partitions and the like on one line each, in the form in which Kafka's metadata shell shows them. Nothing is left out, credentials
// neither: who can read the file has them anyway. Pure.

#pragma once

#include <string>

#include "metadata/image/image.h"

namespace castellan::cli {

std::string registration_text(const image::BrokerRegistration& broker);
std::string registration_text(const image::ControllerRegistration& controller);
std::string registration_text(const image::Partition& partition);
std::string acl_text(const image::AclEntry& entry);
std::string credential_text(const image::ScramCredential& credential);
std::string token_text(const std::string& id, const image::DelegationToken& token);
// "clientId(a)_user(b)"; "user()" is the default of all users. (Kafka leaves the defaults out, and cannot show them then.)
std::string entity_text(const image::QuotaEntity& entity);

}  // namespace castellan::cli
