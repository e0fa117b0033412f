// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// DescribeClientQuotas (KIP-546): the quotas whose entities fit a filter. Setting them is the controller's.

#include <set>

#include "broker/broker.h"
#include "broker/handlers/handlers.h"
#include "metadata/image/image.h"
#include "protocol/wire/messages/describe_client_quotas_request.h"
#include "protocol/wire/messages/describe_client_quotas_response.h"

namespace castellan::broker {

namespace {

struct Filter {
  std::map<std::string, std::optional<std::string>> names;  // by type; without a name the type's default
  std::set<std::string> types;                              // that have any name
  bool strict = false;                                      // no other types beside these

  bool fits(const image::QuotaEntity& entity) const {
    if (strict && entity.size() != names.size() + types.size()) return false;
    const auto has_name = [&](const auto& wanted) {
      const auto found = entity.find(wanted.first);
      return found != entity.end() && found->second == wanted.second;
    };
    return std::ranges::all_of(names, has_name) && std::ranges::all_of(types, [&](const std::string& type) { return entity.contains(type); });
  }
};

Result<Filter> filter_of(const wire::DescribeClientQuotasRequest& request) {
  enum MatchType { exact = 0, of_default = 1, any_name = 2 };
  const auto refuse = [](std::string why) { return unexpected({ErrorCode::INVALID_REQUEST, std::move(why)}); };
  Filter filter{.names = {}, .types = {}, .strict = request.strict};
  for (const auto& component : request.components) {
    const std::string& type = component.entity_type;
    if (type.empty()) return refuse("An entity type is empty.");
    if (filter.names.contains(type) || filter.types.contains(type)) return refuse(fmt::format("The entity type {} is more than once in the filter.", type));
    if (type != "user" && type != "client-id" && type != "ip") return fail(ErrorCode::UNSUPPORTED_VERSION, "There are no quotas for the entity type {}.", type);
    if (component.match_type < exact || component.match_type > any_name) return refuse(fmt::format("There is no match type {}.", component.match_type));
    if ((component.match_type == exact) != component.match.has_value())
      return refuse(fmt::format("The match type {} of {} {}.", component.match_type, type, component.match ? "takes no name" : "needs a name"));
    if (component.match_type == any_name) filter.types.insert(type);
    else filter.names.emplace(type, component.match);
  }
  const auto has = [&](const std::string& type) { return filter.names.contains(type) || filter.types.contains(type); };
  if (has("ip") && (has("user") || has("client-id"))) return refuse("Quotas of an address are of no user and no client: ip stands alone in a filter.");
  return filter;
}

}  // namespace

void handle_describe_client_quotas(Broker& broker, RequestPtr request, wire::DescribeClientQuotasRequest& body) {
  wire::DescribeClientQuotasResponse response;
  const auto allowed = broker.rights(*request).require(AclOperation::DESCRIBE_CONFIGS);
  const auto filter = allowed ? filter_of(body) : unexpected(allowed.error());
  if (!filter) {
    response.error_code = static_cast<int16_t>(filter.error().code);
    response.error_message = filter.error().message;
    response.entries.reset();
    return reply(*request, response);
  }
  response.error_message.reset();
  // A strict filter without types is one that nothing fits.
  for (const auto& [entity, quotas] : broker.image().client_quotas) {
    if (!filter->fits(entity)) continue;
    auto& entry = response.entries->emplace_back();
    for (const auto& [type, name] : entity) {
      auto& part = entry.entity.emplace_back();
      part.entity_type = type;
      part.entity_name = name;
    }
    for (const auto& [key, value] : quotas) {
      auto& quota = entry.values.emplace_back();
      quota.key = key;
      quota.value = value;
    }
  }
  reply(*request, response);
}

}  // namespace castellan::broker
