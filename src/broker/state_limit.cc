// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/state_limit.h"

#include <algorithm>

#include "broker/request.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "replica/manager/topic_names.h"

namespace castellan::broker {

namespace {

template <class Body, class Predicate>
bool has_topic(int16_t version, BytesView body, Predicate predicate) {
  wire::Reader reader(body);
  const auto request = wire::decode_as<Body>(version, reader);
  return request && std::ranges::any_of(request->topics, predicate);
}

}  // namespace

Error StateLimit::refusal(std::string_view things) const {
  return {ErrorCode::POLICY_VIOLATION,
          fmt::format("This node refuses new {}, because its stored state takes {} MiB of memory, and the limit is {} "
                      "MiB. Delete unused topics or groups, or give the node more memory.",
                      things, measure_() >> 20, limit_bytes_ >> 20)};
}

Error StateLimit::refuse(const Request& request, std::string_view things) const {
  Error error = refusal(things);
  request.report_limit(label, error.message);
  return error;
}

bool adds_partitions(const wire::RequestStart& start, BytesView body, const image::Image& image,
                     const security::Rights& rights) {
  using security::AclOperation;
  using security::Resource;
  if (start.api->key == wire::ApiKey::CREATE_TOPICS) {
    return has_topic<wire::CreateTopicsRequest>(start.version, body, [&](const auto& topic) {
      if (store::is_internal_topic(topic.name) || topic.name == store::remote_log_metadata_topic) return false;
      return !image.topics.by_name(topic.name) &&
             (rights.has(AclOperation::CREATE) || rights.has(AclOperation::CREATE, Resource::topic(topic.name)));
    });
  }
  if (start.api->key != wire::ApiKey::CREATE_PARTITIONS) return false;
  return has_topic<wire::CreatePartitionsRequest>(start.version, body, [&](const auto& topic) {
    const image::Topic* known = image.topics.by_name(topic.name);
    return known && std::cmp_greater(topic.count, known->partitions.size()) &&
           rights.has(AclOperation::ALTER, Resource::topic(topic.name));
  });
}

}  // namespace castellan::broker
