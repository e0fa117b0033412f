// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How a connection claims memory for a request: for its frame as the bytes arrive, for its handling before it is
// decoded, and for its response until that is written (doc/internals/decisions/0010-request-memory.md).

#include "common/config/log_word.h"
#include "protocol/wire/refusal.h"
#include "system/net/connection.h"

namespace castellan::net {
namespace {

constexpr std::chrono::seconds memory_timeout{10};
// A frame of this size is not measured. It cannot cost more than a few hundred kilobytes.
constexpr size_t unmeasured_frame_bytes = 1024;
// A range of a file in a response costs about so much: its description, its owner and its place in the list of writes.
constexpr size_t file_part_bytes = 512;

// The pool does not count a small request. A queue has many, and claims their memory together.
size_t memory_of_queue(size_t requests, size_t frame_bytes) {
  constexpr size_t bytes_per_request = 2048, bytes_per_frame_byte = 16;
  return std::min(requests * MemoryPool::uncounted_bytes,
                  (requests * bytes_per_request) + (frame_bytes * bytes_per_frame_byte));
}

// Nodes also send other requests, but on behalf of clients.
bool is_between_nodes(wire::ApiKey api) {
  using enum wire::ApiKey;
  constexpr std::array apis{FETCH,
                            FETCH_SNAPSHOT,
                            LIST_OFFSETS,
                            OFFSET_FOR_LEADER_EPOCH,
                            BROKER_HEARTBEAT,
                            BROKER_REGISTRATION,
                            ALTER_PARTITION,
                            ASSIGN_REPLICAS_TO_DIRS,
                            ADD_PARTITIONS_TO_TXN,
                            WRITE_TXN_MARKERS,
                            INITIALIZE_SHARE_GROUP_STATE,
                            READ_SHARE_GROUP_STATE,
                            WRITE_SHARE_GROUP_STATE};
  return std::ranges::contains(apis, api);
}

}  // namespace

void Connection::begin_claim(const std::string& owner) {
  claim_ = listener_->options.memory && !stranger_ ? MemoryClaim(*listener_->options.memory, owner) : MemoryClaim();
}

void Connection::reset_claim() {
  begin_claim(memory_owner_);
  cost_.reset();
}

// Produce has a share of its own, because it waits for the Fetch requests of followers, which may have its principal.
void Connection::start_claims() {
  claim_ = {};
  is_node_.reset();
  memory_owner_ = info_.listener + " " + info_.principal;
  produce_memory_owner_ = "Produce " + memory_owner_;
  queue_claim_ = {};
  queue_memory_owner_ = "Queue " + memory_owner_;
  if (listener_->options.memory) queue_claim_ = MemoryClaim(*listener_->options.memory, queue_memory_owner_);
  reset_claim();
}

// A length alone costs its sender nothing, so the first bytes are free. The frame then claims all at once. Frames that
// held some memory while they waited for more could block each other.
bool Connection::claim_frame() {
  if (in_.size() <= MemoryPool::uncounted_bytes / 2) return true;
  const size_t length = frame_length_bytes + load_big_endian<uint32_t>(in_.bytes().data());
  return claim_or_wait(length);
}

bool Connection::claim_handling() {
  const BytesView frame = in_.bytes().subspan(frame_length_bytes, load_big_endian<uint32_t>(in_.bytes().data()));
  if (!listener_->options.memory || frame.size() <= unmeasured_frame_bytes) return true;
  const size_t limit = listener_->options.memory->request_limit();
  if (!cost_) cost_ = wire::measure_request(frame, limit);
  if (cost_->violation) {
    if (wait_for_empty_queue()) return false;
    report_limit(api_of_frame(), cost_->violation->limit, cost_->violation->message);
    close({});
    return false;
  }
  const size_t bytes = frame.size() + cost_->memory;
  // The failure of a request that can never fit stays in the claim, and hand_over refuses that request.
  if (bytes > limit) (void)claim_.grow_to(bytes);
  if (bytes < claim_.size()) claim_.set(bytes);
  return bytes > limit || claim_or_wait(bytes);
}

void Connection::choose_memory_owner() {
  static const std::string cluster(MemoryLedger::cluster_owner);
  const wire::ApiInfo* api = api_of_frame();
  if (claim_.size() > 0 || claim_.failure() || memory_deadline_ != MonotonicTime::never() || !api) return;
  if (api->key == wire::ApiKey::PRODUCE) begin_claim(produce_memory_owner_);
  else if (is_node_ != false && is_between_nodes(api->key) && is_from_node()) begin_claim(cluster);
}

// Apache Kafka's nodes have these client ids too. On a listener without ACLs, nothing else tells them from clients.
bool Connection::is_from_node() {
  if (is_node_) return *is_node_;
  constexpr size_t client_id_position = frame_length_bytes + 10;
  const std::string_view client_id = as_text(in_.bytes().subspan(std::min(client_id_position, in_.size())));
  const auto& may_act_as_node = listener_->options.may_act_as_node;
  is_node_ = (client_id.starts_with("broker-") || client_id.starts_with("raft-client-")) && may_act_as_node &&
             may_act_as_node(info_);
  return *is_node_;
}

bool Connection::claim_or_wait(size_t bytes) {
  choose_memory_owner();
  // A connection with requests in work tries again when they have ended, which may free enough.
  std::function<void()> wake;
  if (queue_.empty() && bytes > std::max(claim_.size(), MemoryPool::uncounted_bytes)) {
    wake = [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->post(&Connection::on_claim_served);
    };
  }
  const auto claimed = claim_.grow_in_turn(bytes, std::move(wake));
  if (claimed) {
    memory_deadline_ = MonotonicTime::never();
    return true;
  }
  claim_.forget_failure();
  if (wait_for_empty_queue()) return false;
  memory_deadline_ = std::min(memory_deadline_, now() + memory_timeout);
  if (claimed.error().cause == Cause::busy && now() < memory_deadline_) {
    muted_until_ = memory_deadline_;
    wait_muted();
  } else {
    report_limit(api_of_frame(), claimed.error());
    close({});
  }
  return false;
}

void Connection::on_claim_served() {
  if (state_ != State::muted || memory_deadline_ == MonotonicTime::never()) return;
  muted_until_ = now();
  mute_timer_->cancel();
}

void Connection::refuse_over_limit(Request request, const Error& error) {
  const wire::RequestStart& start = request.start();
  const auto body = start.version_supported ? wire::top_level_refusal(*start.api, start.version, error) : std::nullopt;
  if (!body) return request.close({});
  request.count_errors(BytesView(*body));
  request.respond(wire::frame_response(start, *body));
}

bool Connection::claim_response(Exchange& exchange) {
  size_t bytes = 0;
  if (exchange.response_bytes > MemoryPool::uncounted_bytes)
    for (const auto& part : exchange.ending.response.parts())
      bytes += part.file != nullptr ? file_part_bytes : part.memory.size();
  MemoryClaim& claim = exchange.ending.memory;
  const auto claimed = listener_->options.may_drop_responses ? claim.grow_to(bytes) : Result<void>{};
  if (claimed) claim.set(bytes);
  else report_limit(exchange.api, claimed.error());
  return claimed.has_value();
}

bool Connection::claim_place_in_queue(size_t frame_bytes) {
  if (queue_claim_.grow_to(memory_of_queue(queue_.size() + 1, queue_.bytes() + frame_bytes))) return true;
  return !wait_for_empty_queue();
}

void Connection::release_places_in_queue() {
  queue_claim_.set(std::min(queue_claim_.size(), memory_of_queue(queue_.size(), queue_.bytes())));
}

const wire::ApiInfo* Connection::api_of_frame() const {
  if (in_.size() < frame_length_bytes + sizeof(int16_t)) return nullptr;
  return wire::find_api(load_big_endian<int16_t>(in_.bytes().data() + frame_length_bytes));
}

void Connection::report_limit(const wire::ApiInfo* api, const Error& error) const {
  report_limit(api, error.cause == Cause::busy ? "total_memory" : "request_memory", error.message);
}

void Connection::report_limit(const wire::ApiInfo* api, std::string_view limit, std::string_view message) const {
  if (listener_->metrics) listener_->metrics->count_exceeded_limit(limit);
  const std::string event =
      fmt::format("a {} request of {} on listener {} exceeds the limit {}", api ? api->name : "unknown",
                  config::requester_text(info_.principal, info_.remote_host), info_.listener, limit);
  {
    const std::lock_guard lock(listener_->complaints_mutex);
    if (!listener_->exceeded_limits.is_news(now(), event)) return;
  }
  listener_->complain(fmt::format("{}: {}", event, message));
}

}  // namespace castellan::net
