// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/produce_consume/delivery_report.h"

#include <ostream>

#include "common/base/check.h"

namespace castellan::cli::records {
namespace {

// Returns "1-3, 7" for ascending numbers.
std::string number_ranges(const std::vector<int64_t>& numbers) {
  std::string text;
  for (size_t first = 0; first < numbers.size();) {
    size_t last = first;
    while (last + 1 < numbers.size() && numbers[last + 1] == numbers[last] + 1) ++last;
    text += fmt::format("{}{}", text.empty() ? "" : ", ", numbers[first]);
    if (last > first) text += fmt::format("-{}", numbers[last]);
    first = last + 1;
  }
  return text;
}

bool concerns_only_its_records(ErrorCode code) {
  using enum ErrorCode;
  return code == MESSAGE_TOO_LARGE || code == RECORD_LIST_TOO_LARGE || code == INVALID_RECORD ||
         code == INVALID_TIMESTAMP;
}

}  // namespace

void DeliveryReport::take_outcome(int32_t partition, const OutgoingBatch& batch) {
  std::deque<int64_t>& pending = pending_[partition];
  const int32_t count = batch.view().records_count();
  CHECK(count <= std::ssize(pending));
  const auto end = pending.begin() + count;
  if (const ErrorCode code = batch.error.code; code != ErrorCode::NONE) {
    // The leader may have appended a batch whose response was lost or late.
    const bool is_uncertain = !concerns_only_its_records(code) && (batch.failures > 0 || error_retriable(code));
    print_failure({pending.begin(), end}, is_uncertain ? "Not acknowledged, but possibly written" : "Not delivered",
                  batch.error);
  } else {
    delivered_ += count;
    for (int32_t i = 0; i < count && prints_offsets_; ++i) {
      environment_.out << fmt::format("{} {}: partition {} offset {}\n", unit_, pending[i], partition,
                                      batch.base_offset < 0 ? -1 : batch.base_offset + i);
    }
    if (prints_offsets_) environment_.out.flush();
  }
  pending.erase(pending.begin(), end);
}

void DeliveryReport::note_unsent(int64_t line, const Error& error) { print_failure({line}, "Not delivered", error); }

void DeliveryReport::print_failure(const std::vector<int64_t>& lines, std::string_view outcome, const Error& error) {
  failed_ += std::ssize(lines);
  must_stop_ |= !concerns_only_its_records(error.code);
  clear_progress();
  environment_.err << fmt::format("{}: {}{} {}: {}\n", outcome, unit_, lines.size() == 1 ? "" : "s",
                                  number_ranges(lines), describe(error, environment_));
  // An idempotent producer is refused before it has named a topic.
  if (error.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
    environment_.err << fmt::format("This user needs Write on the topic {}.\n", topic_);
}

Result<void> DeliveryReport::finish(int64_t last_line, bool has_read_all, bool has_acks) const {
  clear_progress();
  std::string text = fmt::format("{} {} record{} to {}{}.", has_acks ? "Produced" : "Sent", delivered_,
                                 delivered_ == 1 ? "" : "s", topic_, has_acks ? "" : ", without acknowledgement");
  if (failed_ > 0) text += fmt::format(" {} failed.", failed_);
  if (!has_read_all) text += fmt::format(" Nothing after {} {} was sent.", unit_, last_line);
  if (failed_ > 0 || !has_read_all) return mistake("{}", text);
  environment_.err << text << "\n";
  return {};
}

}  // namespace castellan::cli::records
