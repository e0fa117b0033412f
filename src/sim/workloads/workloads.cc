// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/workloads/workloads.h"

#include "sim/tiered/tiered_plan.h"
#include "sim/workloads/classic_member.h"
#include "sim/workloads/heartbeat_member.h"

namespace castellan::sim::cluster {

namespace {

constexpr const char* share_group = "share";
constexpr int64_t first_producer_id = int64_t{1} << 40;  // far from those that the controller hands out

}  // namespace

Workloads::Workloads(Environment& environment, const MetadataSource& metadata, Prng random)
    : clients{environment, metadata, random} {
  ledgers_.emplace_back(environment, events_topic, 0);
  ledgers_.emplace_back(environment, events_topic, 1);
  ledgers_.emplace_back(environment, table_topic, 0);
}

RecordLedger& Workloads::ledger(std::string_view topic, int32_t index) {
  return *std::ranges::find_if(ledgers_,
                               [&](const RecordLedger& each) { return each.topic == topic && each.index == index; });
}

void Workloads::start() {
  Environment& environment = clients.environment;
  const Plan& plan = environment.plan;
  for (int number = 0; number < plan.producers; ++number) {
    // One connection for all partitions: its requests are pipelined.
    auto& connection = connections_.emplace_back(ClientConnection{fmt::format("producer{}", number)});
    for (RecordLedger& ledger : ledgers_)
      producers_.emplace_back(clients, connection, ledger, first_producer_id + number);
  }
  if (plan.acks_one)
    producers_.emplace_back(clients, connections_.emplace_back(ClientConnection{"acks1"}), ledgers_.front(),
                            std::nullopt);
  if (plan.tiered) {
    producers_.emplace_back(clients, connections_.emplace_back(ClientConnection{"unclean"}),
                            unclean_ledger_.emplace(environment, unclean_topic, 0), std::nullopt);
  }
  if (plan.pipelining) {
    pipelining_.emplace(clients, ledgers_, first_producer_id + plan.producers);
    committer_.emplace(clients);
  }
  for (RecordLedger& ledger : ledgers_) consumers_.emplace_back(clients, ledger);
  if (plan.transactions) {
    transactions =
        std::make_unique<TransactionWorkload>(environment.schedule, environment.network, Prng(clients.random.next()),
                                              clients.metadata, environment.report, true);
    if (plan.races_produce()) transactions->set_straggler_chance(0.35);
    if (plan.has(Disturbance::kill) || plan.has(Disturbance::outage)) transactions->set_lost_response_chance(0.05);
  }
  if (plan.has(Disturbance::old_controllers)) short_producers.start();
  start_groups();
}

void Workloads::start_groups() {
  using enum HeartbeatMember::Protocol;
  const Plan& plan = clients.environment.plan;
  for (int number = 0; number < plan.classic_members; ++number)
    members_.push_back(std::make_unique<ClassicMember>(clients, "classic", number));
  const bool mixed = plan.mixed_group;
  for (int number = 0; number < plan.consumer_members; ++number) {
    members_.push_back(std::make_unique<HeartbeatMember>(clients, consumer, mixed ? "classic" : "consumer",
                                                         mixed ? plan.classic_members + number : number));
  }
  for (int number = 0; number < plan.share_members; ++number)
    members_.push_back(std::make_unique<HeartbeatMember>(clients, share, share_group, number));
  for (int number = 0; number < plan.streams_members; ++number)
    members_.push_back(std::make_unique<HeartbeatMember>(clients, streams, "streams", number));
  if (plan.share_members > 0) share_consumer_ = std::make_unique<ShareConsumer>(clients, share_group, ledgers_.front());
}

void Workloads::expect_progress() {
  clients.recovered = true;
  for (const Producer& producer : producers_) acknowledged_.push_back(producer.acknowledged());
  if (pipelining_) pipelined_ = pipelining_->acknowledged();
  if (committer_) async_commits_ = committer_->acknowledged();
  for (const auto& member : members_) member->reset_heartbeats();
  if (transactions) commits_ = transactions->acknowledged_by_the_slowest();
  if (share_consumer_) share_acknowledgements_ = share_consumer_->acknowledgements();
}

std::string Workloads::lacks_progress() const {
  // One acknowledgement may have been on its way.
  for (size_t i = 0; i < producers_.size(); ++i) {
    if (producers_[i].acknowledged() <= acknowledged_[i] + 1) return producers_[i].text() + " is not acknowledged";
  }
  if (pipelining_ && pipelining_->acknowledged() <= pipelined_) return pipelining_->text() + " is not acknowledged";
  if (committer_ && committer_->acknowledged() <= async_commits_) return "no asynchronous commit is acknowledged";
  if (transactions && transactions->acknowledged_by_the_slowest() <= commits_)
    return "a transactional producer cannot commit";
  for (const auto& member : members_) {
    if (member->heartbeats() < 2) return member->text() + " is not stable";
    if (std::string text = wrong_assignment(member->group()); !text.empty()) return text;
  }
  if (share_consumer_ && share_consumer_->acknowledgements() <= share_acknowledgements_)
    return share_consumer_->text() + " gets no records";
  return {};
}

std::string Workloads::wrong_assignment(const std::string& group) const {
  std::array<int, 2> owners{};
  for (const auto& member : members_) {
    if (member->group() != group) continue;
    if (!member->assignment()) return {};
    for (const int32_t index : *member->assignment()) ++owners.at(static_cast<size_t>(index));
  }
  for (size_t index = 0; index < owners.size(); ++index) {
    if (owners[index] == 0 || (owners[index] > 1 && group != share_group))
      return fmt::format("{} members of group {} have partition {}", owners[index], group, index);
  }
  return {};
}

void Workloads::finish() {
  clients.finishing = true;
  short_producers.stop();
  if (transactions) transactions->finish();
}

void Workloads::resume_writes() {
  clients.finishing = false;
  auto& connection = connections_.emplace_back(ClientConnection{"later"});
  producers_.emplace_back(clients, connection, ledgers_.front(), first_producer_id - 1);
  producers_.emplace_back(clients, connection, unclean_ledger_.value(), std::nullopt);
}

std::string Workloads::unfinished() const {
  for (const Producer& producer : producers_) {
    if (!producer.idle()) return producer.text() + " is not acknowledged";
  }
  if (pipelining_ && !pipelining_->idle()) return pipelining_->text() + " is not acknowledged";
  for (const Consumer& consumer : consumers_) {
    if (!consumer.at_end()) return consumer.text() + " does not reach the end";
  }
  for (const auto& member : members_) {
    if (member->busy()) return member->text() + " cannot commit or fetch its offset";
  }
  return transactions && !transactions->finished() ? "a transactional producer has no response" : "";
}

void Workloads::check_offsets() {
  for (const auto& member : members_) member->check_offset();
}

}  // namespace castellan::sim::cluster
