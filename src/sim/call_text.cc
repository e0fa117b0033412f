// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/call_text.h"

#include <algorithm>

#include "common/base/ids.h"
#include "metadata/raft/rpc.h"
#include "metadata/raft/text.h"
#include "protocol/wire/api_key.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/fetch_request.h"
#include "protocol/wire/messages/fetch_response.h"

namespace castellan::sim {
namespace {

bool is_metadata(const auto& topics) {
  return std::ranges::any_of(topics, [](const auto& topic) { return topic.topic_id == metadata_topic_id.value; });
}

std::string text_of(const wire::FetchRequest& request) {
  std::string text = fmt::format("fetch session={}/{}", request.session_id, request.session_epoch);
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) {
      text += fmt::format(" {}: from={} epoch={} leader-epoch={}", one.partition, one.fetch_offset,
                          one.last_fetched_epoch, one.current_leader_epoch);
    }
  }
  return text;
}

std::string text_of(const wire::FetchResponse& response) {
  std::string text = fmt::format("fetched session={}", response.session_id);
  if (response.error_code != 0) text += fmt::format(" {}", error_name(static_cast<ErrorCode>(response.error_code)));
  for (const auto& topic : response.responses) {
    for (const auto& one : topic.partitions) {
      text += fmt::format(" {}: {} bytes, committed={}", one.partition_index, one.records.size(), one.high_watermark);
      if (one.error_code != 0) text += fmt::format(" {}", error_name(static_cast<ErrorCode>(one.error_code)));
      if (one.diverging_epoch.end_offset >= 0)
        text += fmt::format(" diverging={}-{}", one.diverging_epoch.end_offset, one.diverging_epoch.epoch);
    }
  }
  return text;
}

}  // namespace

std::string text_of(int16_t api_key, int16_t version, const Bytes& request) {
  if (api_key == wire::FetchRequest::info().key) {
    const auto fetch = wire::decode_exactly<wire::FetchRequest>(version, request);
    if (fetch && !is_metadata(fetch->topics)) return text_of(*fetch);
  }
  // The metadata of the brokers' simulation travels in a form of its own.
  const auto decoded = raft::is_quorum_api(api_key) ? raft::decode_request(api_key, version, request)
                                                    : Result<raft::RequestBody>(unexpected(Error{}));
  return decoded ? raft::to_text(*decoded) : fmt::format("API {}", api_key);
}

std::string text_of_response(int16_t api_key, int16_t version, const Result<Bytes>& response) {
  if (!response) return std::string(error_name(response.error().code));
  if (api_key == wire::FetchRequest::info().key) {
    const auto fetched = wire::decode_exactly<wire::FetchResponse>(version, *response);
    if (fetched && !is_metadata(fetched->responses)) return text_of(*fetched);
  }
  const auto decoded = raft::is_quorum_api(api_key) ? raft::decode_response(api_key, version, *response)
                                                    : Result<raft::ResponseBody>(unexpected(Error{}));
  return decoded ? raft::to_text(*decoded) : fmt::format("API {}, {} bytes", api_key, response->size());
}

}  // namespace castellan::sim
