// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/service/transactions.h"

#include "common/config/log_word.h"
#include "common/logging/logger.h"
#include "replica/manager/context.h"
#include "replica/manager/topic_names.h"

namespace castellan::coordinator {

namespace {

bool is_final_refusal(ErrorCode error) {
  return error == ErrorCode::INVALID_TXN_STATE || error == ErrorCode::PRODUCER_FENCED ||
         error == ErrorCode::INVALID_PRODUCER_ID_MAPPING;
}

std::string refused_end_text(const std::string& id, const transaction::End& end, ErrorCode error,
                             const transaction::Transaction* known) {
  const std::string state = known ? fmt::format("its state is {} with producer {} in epoch {}", name_of(known->state),
                                                known->producer.id, known->producer.epoch)
                                  : "the id is unknown";
  return fmt::format("EndTxn ({}) of transactional id {} from producer {} in epoch {} is refused with {}: {}",
                     end.commit ? "commit" : "abort", config::log_word(id), end.producer.id, end.producer.epoch,
                     error_name(error), state);
}

}  // namespace

Transactions::Transactions(store::Context& context, store::ReplicaManager& partitions, Peers& peers,
                           NextProducerId next_producer_id)
    : Runtime(context, partitions,
              {.topic = store::transactions_topic,
               .partitions_key = "transaction.state.log.num.partitions",
               .waits_for_commit = true}),
      next_producer_id_(std::move(next_producer_id)),
      markers_(context, peers,
               {.is_current = [this](int32_t partition,
                                     uint64_t load) { return shards_.active(partition) && loads_[partition] == load; },
                .on_written = std::bind_front(&Transactions::step, this)}) {}

void Transactions::configure() {
  const auto milliseconds = [this](config::IntegerKey key) {
    return std::chrono::milliseconds(context_.server().values.integer(key));
  };
  configuration_ = {
      .level = context_.image().features.level(image::transaction_version_feature),
      .timeout_check_interval = milliseconds("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
      .expiry_check_interval = milliseconds("transaction.remove.expired.transaction.cleanup.interval.ms"),
      .id_expiration = milliseconds("transactional.id.expiration.ms"),
      .commit_timeout = milliseconds("request.timeout.ms")};
}

void Transactions::handle(std::string id, transaction::Command command, Reply reply) {
  if (id.empty()) return reply({ErrorCode::INVALID_REQUEST});
  if (const auto* end = std::get_if<transaction::End>(&command)) {
    reply = [this, id, end = *end, reply = std::move(reply)](const transaction::Outcome& outcome) {
      if (is_final_refusal(outcome.error)) {
        const transaction::Shard* shard = shards_.active(partition_for(id));
        context_.lines.warn(refused_end_text(id, end, outcome.error, shard ? shard->committed(id) : nullptr));
      }
      reply(outcome);
    };
  }
  waiting_.emplace(++last_token_, std::move(reply));
  ask({last_token_, std::move(id), std::move(command)});
}

void Transactions::ask(transaction::Request request) {
  const int32_t partition = partition_for(request.id);
  if (!shards_.active(partition)) return respond(request.token, {shards_.refusal(partition)});
  step(partition, std::move(request));
}

void Transactions::step(int32_t partition, transaction::Input input) {
  transaction::Shard& shard = *shards_.active(partition);
  shard.step(context_.now(), std::move(input));
  collect(partition, shard);
  settle();
}

void Transactions::on_event(runtime::Event event) {
  const auto make = [this](const runtime::BecameLeader& leader) {
    ++loads_[leader.partition];
    return std::make_unique<transaction::Shard>(configuration_, leader.leader_epoch);
  };
  shards_.step(context_.now(), event, make, std::bind_front(&Transactions::collect, this));
}

void Transactions::collect(int32_t partition, transaction::Shard& shard) {
  for (auto& action : shard.take_actions()) actions_.emplace_back(partition, std::move(action));
}

void Transactions::respond(runtime::Token token, const transaction::Outcome& outcome) {
  if (auto waiting = waiting_.extract(token)) waiting.mapped()(outcome);
}

bool Transactions::perform_actions() {
  if (actions_.empty()) return false;
  for (auto& [partition, action] : std::exchange(actions_, {})) {
    if (auto* records = std::get_if<runtime::Append>(&action)) {
      append({std::move(*records), partition});
    } else if (const auto* reply = std::get_if<transaction::Reply>(&action)) {
      respond(reply->token, reply->outcome);
    } else if (auto* markers = std::get_if<transaction::SendMarkers>(&action)) {
      markers_.send(partition, loads_[partition], std::move(*markers));
    } else if (auto* needs = std::get_if<transaction::NeedsProducerId>(&action)) {
      next_producer_id_([this, request = std::move(needs->request)](const Result<int64_t>& id) mutable {
        if (!id) return respond(request.token, {id.error().code});
        request.unused_producer_id = *id;
        ask(std::move(request));
      });
    } else {
      logging::server.info("the transaction of {} is aborted: its transaction.timeout.ms has expired",
                           std::get<transaction::TimedOut>(action).id);
    }
  }
  return true;
}

}  // namespace castellan::coordinator
