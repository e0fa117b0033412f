// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/produce/produce_refusals.h"

#include "common/base/words.h"
#include "common/config/log_word.h"
#include "common/logging/logger.h"

namespace castellan::broker {

void log_refusal(Processor& processor, const Request& request, const ProducedBatch& batch) {
  using enum ErrorCode;
  constexpr std::array logged{CORRUPT_MESSAGE,        INVALID_RECORD,        INVALID_TIMESTAMP,
                              MESSAGE_TOO_LARGE,      RECORD_LIST_TOO_LARGE, UNSUPPORTED_COMPRESSION_TYPE,
                              INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE,     UNSUPPORTED_FOR_MESSAGE_FORMAT};
  const auto& response = batch.response;
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (!std::ranges::contains(logged, error)) return;
  const auto partition = processor.partitions().hosted(batch.id);
  if (!partition) return;
  const auto& reason =
      response.record_errors.empty() ? response.error_message : response.record_errors[0].batch_index_error_message;
  constexpr int lines_per_second = 1;
  Complaints& lines = processor.refused_batch_lines.try_emplace(error, lines_per_second).first->second;
  const std::string line = lines.admit(
      processor.now().monotonic,
      fmt::format("a batch for {}-{} from client {} at {} is refused with {}: {}", partition.topic(), response.index,
                  config::log_word(std::optional<std::string_view>(request.start().client_id).value_or("")),
                  request.client_host(), error_name(error), words::printable(reason.value_or("no reason"), 500)));
  if (!line.empty()) logging::server.warn("{}", line);
}

}  // namespace castellan::broker
