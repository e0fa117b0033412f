// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Raft takes two logs for equal up to a position that both have. That is wrong if a controller has led the same epoch
// twice, because it was started on an empty volume or an old copy. So a replica that has had no leader for a while
// fetches its own last batch again, and compares it, before it accepts a response of the leader.
//
// Such an epoch differs from its first record on, so a difference puts the whole epoch in doubt (raft_tail.cc).
//
// The comparison is skipped if either log has already deleted that batch, or cannot read it.

#include "metadata/quorum/raft_loop.h"
#include "metadata/raft/control_records.h"
#include "metadata/raft/rpc.h"
#include "protocol/record/batch.h"

namespace castellan::quorum {
namespace {

// The leader has accepted the fetch position.
bool continues_log(const raft::FetchResponse& response) {
  return response.head.error_top == ErrorCode::NONE && response.head.error == ErrorCode::NONE && !response.diverging &&
         !response.snapshot;
}

std::optional<record::BatchView> first_valid_batch(BytesView bytes) {
  const auto batch = record::BatchScanner(bytes).next().value_or(std::nullopt);
  return batch && record::check_batch(bytes.first(batch->size())) ? batch : std::nullopt;
}

raft::LogPosition position_after(const record::BatchView& batch) {
  return {Offset{batch.next_offset()}, Epoch{batch.leader_epoch()}};
}

}  // namespace

void RaftLoop::on_fetched(CompletedFetch fetch) {
  if (failed_ || shut_down_) return;
  const int64_t end = fetch.at.offset.value;
  const bool is_due = continues_log(fetch.response) && now().monotonic >= same_history_until_;
  if (!is_due || end <= log_->log_start_offset()) return accept_fetch(std::move(fetch));
  auto data = log_->read(end - 1, 1, end, true);
  if (!data) return accept_fetch(std::move(fetch));
  surroundings_.workers.post([this, data = std::move(*data), fetch = std::move(fetch)]() mutable {
    surroundings_.raft.post([this, bytes = data.load().value_or(Bytes()), fetch = std::move(fetch)]() mutable {
      const auto own = first_valid_batch(bytes);
      if (own && position_after(*own) == fetch.at) fetch_last_batch(std::move(fetch), own->crc());
      else accept_fetch(std::move(fetch));
    });
  });
}

void RaftLoop::fetch_last_batch(CompletedFetch fetch, uint32_t own_crc) {
  if (failed_ || shut_down_) return;
  // It has no replica id, so the leader does not take the lower offset for this replica's progress.
  const raft::FetchRequest request{.head = {.cluster_id = cluster_id_},
                                   .epoch = fetch.response.head.epoch,
                                   .at = {fetch.at.offset - 1, fetch.at.epoch},
                                   .max_bytes = 1};
  const int16_t key = raft::api_key_of(request);
  const int16_t version = fetch.version;
  const io::Endpoint address{fetch.peer.host, fetch.peer.port};
  auto body = raft::encode_request(request, version);
  CHECK(body.has_value(), "{}", body ? "" : body.error().message);
  auto done = [this, key, own_crc, fetch = std::move(fetch)](const Result<Bytes>& bytes) mutable {
    if (!bytes) return step(raft::Response{fetch.request_id, raft::NoResponse{bytes.error().code}});
    const auto response = raft::decode_response(key, fetch.version, *bytes);
    if (!response) return step(raft::Response{fetch.request_id, raft::NoResponse{}});
    compare_last_batch(std::move(fetch), own_crc, std::get<raft::FetchResponse>(*response));
  };
  surroundings_.channel->send(address, key, version, std::move(*body), core_config_.request_timeout, std::move(done));
}

void RaftLoop::compare_last_batch(CompletedFetch fetch, uint32_t own_crc, const raft::FetchResponse& response) {
  const raft::ResponseHead& head = response.head;
  const auto retry = [&] { step(raft::Response{fetch.request_id, raft::NoResponse{}}); };
  const bool still_leads = head.error == ErrorCode::NONE || head.error == ErrorCode::UNKNOWN_SERVER_ERROR;
  const bool is_current = !shut_down_ && fetch.at == core_->log().last();
  if (!is_current || head.error_top != ErrorCode::NONE || !still_leads) return retry();
  const auto theirs = first_valid_batch(response.records);
  if (!theirs || (position_after(*theirs) == fetch.at && theirs->crc() == own_crc)) {
    // The core may have given up on this fetch. The next one then needs no comparison.
    same_history_until_ = now().monotonic + core_config_.fetch_timeout;
    return accept_fetch(std::move(fetch));
  }
  // A deposed leader may have replaced an uncommitted batch while it read the response, but by one of another epoch.
  if (theirs->leader_epoch() != fetch.at.epoch.value && response.high_watermark < fetch.at.offset.value) return retry();
  on_other_history({.leader = head.leader,
                    .epoch = head.epoch,
                    .diverges_at = core_->log().epochs.last().transform([](const auto& last) { return last.start; }),
                    .evidence = fmt::format("they have different records at offset {}", fetch.at.offset - 1)});
  retry();
}

void RaftLoop::accept_fetch(CompletedFetch fetch) {
  const raft::FetchResponse& response = fetch.response;
  if (continues_log(response) && fetch.at == core_->log().last())
    same_history_until_ = std::max(same_history_until_, fetch.sent + core_config_.fetch_timeout);
  const bool is_from_leader = response.head.error_top == ErrorCode::NONE && response.head.error == ErrorCode::NONE;
  if (is_from_leader && response.high_watermark >= 0)
    commit_times_.add(Offset{response.high_watermark}, fetch.sent, now().monotonic);
  step(raft::Response{fetch.request_id, std::move(fetch.response)});
}

}  // namespace castellan::quorum
