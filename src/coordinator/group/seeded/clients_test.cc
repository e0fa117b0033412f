// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Correct clients start, stop and change their protocol, while requests and responses are lost and the coordinator
// restarts. No client may fail, no partition may have two owners, and each partition gets one when the faults end.
//
// Some seeds also deliver a request after its sender has given up on it and has sent others. No protocol numbers its
// requests, so an old report of owned partitions then counts as new. Those seeds count owners only at the end.

#include "coordinator/group/seeded/test_classic_client.h"
#include "coordinator/group/seeded/test_coordinator.h"
#include "coordinator/group/seeded/test_modern_client.h"
#include "coordinator/runtime/test_findings.h"

namespace castellan::group::seeded {
namespace clients_test {

// One installation of the application, in which one process follows another.
struct Host {
  std::optional<std::string> instance;
  std::unique_ptr<Client> client;
  std::optional<Sent> request;  // on its way to the coordinator
  std::optional<Token> token;   // at the coordinator
  std::optional<ResponseBody> response;
  std::vector<Sent> abandoned;  // still on their way
  // The coordinator has rightly taken its partitions after a timeout, and it has not dropped them yet.
  bool is_overdue = false;

  ClassicClient* classic() const { return dynamic_cast<ClassicClient*>(client.get()); }
  bool is_idle() const { return !request && !token && !response; }
};

class Course {
 public:
  Course(GroupType type, double classic_share, uint64_t seed, runtime::Findings& findings)
      : type_(type), classic_share_(classic_share), prng_(seed), findings_(findings) {
    for (size_t i = 0; i < hosts_.size(); ++i)
      if (type != GroupType::SHARE && prng_.chance(0.5)) hosts_[i].instance = std::to_string(i);
    coordinator_->topics.set("t", topic_size_, topic_id_);
    coordinator_->topics.set("log", topic_size_);
  }

  void run() {
    for (int i = 0; i < 700 && !findings_.has_failed(); ++i) {
      observe([&] { act(hosts_[prng_.below(hosts_.size())]); });
      observe([&] { coordinator_.work(); });
    }
    if (!findings_.has_failed()) settle();
  }

 private:
  bool is_mixed() const { return classic_share_ > 0 && classic_share_ < 1; }

  void act(Host& host) {
    if (prng_.chance(0.008)) return restart();
    if (prng_.chance(0.06)) return pass(prng_.chance(0.1) ? prng_.between(5'000, 30'000) : 700);
    if (has_faulty_leaders_ && prng_.chance(0.01)) return change_topic();
    if (type_ == GroupType::SHARE && prng_.chance(0.1)) return respond_to_share_changes(*coordinator_);
    if (!host.client) return start(host);
    Client& client = *host.client;
    if (host.is_idle() && !client.is_leaving && prng_.chance(is_mixed() && !host.classic() ? 0.25 : 0.04)) {
      client.stop(prng_.chance(0.15));
      host.abandoned.clear();
    } else if (!host.abandoned.empty() && prng_.chance(0.2)) {
      findings_.count("late requests");
      coordinator_->send(host.abandoned.back().body, host.abandoned.back().version);
      host.abandoned.pop_back();
    } else if (!host.is_idle() && prng_.chance(host.token ? loss_ / 3 : loss_)) {
      give_up(host);
    } else if (type_ != GroupType::SHARE && prng_.chance(0.03)) {
      commit_offset(client);
    } else {
      if (prng_.chance(0.3)) client.poll();
      proceed(host);
      if (host.is_idle() && !client.has_stopped && prng_.chance(0.3)) proceed(host);
      if (host.request && prng_.chance(0.7)) proceed(host);
    }
  }

  void start(Host& host) {
    // In a mixed group the first host comes rarely, so that it finds a classic group with a history.
    const bool converts = is_mixed() && &host == &hosts_.front();
    if (!prng_.chance(converts ? 0.06 : 0.3)) return;
    if (!converts && prng_.chance(classic_share_)) {
      host.client = std::make_unique<ClassicClient>(topic_size_, prng_);
      host.classic()->has_faulty_assignor = has_faulty_leaders_;
    } else {
      host.client = std::make_unique<ModernClient>(type_, prng_.uuid().text());
    }
    host.client->instance = host.instance;
  }

  void proceed(Host& host) {
    if (host.response) {
      host.client->on_response(*std::exchange(host.response, std::nullopt));
    } else if (host.request) {
      // A classic group does not rebalance for the successor of a static member, although its predecessor may have
      // had to ask for that.
      if (host.classic() && host.instance && host.client->member_id.empty() && as_classic(coordinator_.group()))
        host.classic()->must_rejoin = true;
      host.token = coordinator_->send(host.request->body, host.request->version);
      host.request.reset();
    } else if (!host.token) {
      host.request = host.client->next_request();
    }
  }

  void give_up(Host& host) {
    findings_.count(host.request ? "lost requests" : "lost responses");
    // A late JoinGroup without a member id cannot be told from that of a new process. A late SyncGroup cannot be told
    // from one of the next generation with its number, because a generation is stored only with its assignment.
    if (host.request && has_late_requests_ && !host.client->member_id.empty() && !host.client->is_leaving &&
        !std::holds_alternative<wire::SyncGroupRequest>(host.request->body))
      host.abandoned.push_back(std::move(*host.request));
    host.request.reset();
    host.token.reset();
    host.response.reset();
    host.client->on_lost();
  }

  void commit_offset(const Client& client) {
    const auto request = testing::Harness::commit_request("g", client.member_id, client.epoch, ++last_offset_);
    commits_[coordinator_->send(request, 9)] = last_offset_;
  }

  void restart() {
    findings_.count("restarts");
    coordinator_.restart();
    for (Host& host : hosts_) {
      if (host.token) give_up(host);
      host.abandoned.clear();
    }
    if (acknowledged_offset_ >= 0 && coordinator_->fetch_offset("g") < acknowledged_offset_)
      findings_.fail("a committed offset is taken back");
  }

  // A static member stays in a classic group when it misses a rebalance, but the leader may give its partitions away.
  void pass(int64_t milliseconds) {
    const GroupPointer group = coordinator_.group();
    ClassicGroup* classic = as_classic(group);
    const int32_t generation = classic ? classic->generation() : 0;
    std::vector<Host*> absent;
    for (Host& host : hosts_) {
      const ClassicMember* member = classic && host.client ? classic->member(host.client->member_id) : nullptr;
      if (member && !member->join) absent.push_back(&host);
    }
    coordinator_->advance(milliseconds);
    for (Host* host : absent) host->is_overdue |= classic->generation() != generation;
  }

  // Classic members know a topic by its name. One that is created again with fewer partitions leaves them with
  // partitions that do not exist, and which they still have when the topic grows.
  void change_topic() {
    if (topic_size_ > 3 && as_classic(coordinator_.group()) && coordinator_.has_committed_all()) {
      coordinator_->topics.set("t", 0, topic_id_);
      topic_id_ = prng_.uuid();
      unchecked_.insert(--topic_size_);
    } else {
      ++topic_size_;
    }
    coordinator_->topics.set("t", topic_size_, topic_id_);
  }

  // Checks all promises after `action`.
  void observe(const std::function<void()>& action) {
    const GroupPointer before = coordinator_.group();
    const auto state = before ? state_of(*before) : "Empty";
    action();
    const GroupPointer after = coordinator_.group();
    if (before && after && type_of(*before) != type_of(*after))
      findings_.count(fmt::format("conversions from {} {}", type_name(type_of(*before)), state));
    collect_responses();
    std::set<int32_t> owned;
    for (Host& host : hosts_) {
      if (!host.client) continue;
      if (!host.client->failure.empty()) findings_.fail(host.client->failure);
      if (host.is_idle() && !has_late_requests_) check_knows_assignment(*host.client);
      const auto partitions = host.client->partitions();
      const bool may_consume = !partitions.empty() || host.response;
      host.is_overdue = may_consume && (host.is_overdue || !is_member(*host.client));
      if (host.client->has_stopped) host = {host.instance};
      if (host.is_overdue || has_late_requests_ || type_ == GroupType::SHARE) continue;
      for (const int32_t partition : partitions)
        if (!owned.insert(partition).second && !unchecked_.contains(partition))
          findings_.fail("a partition has two owners");
    }
  }

  // Only a member's own heartbeat changes its assignment, so it knows that after any successful response.
  void check_knows_assignment(const Client& client) {
    const auto* modern = dynamic_cast<const ModernClient*>(&client);
    const ModernGroup* group = as_modern(coordinator_.group());
    const MemberPointer member = modern && group ? group->member(client.member_id) : nullptr;
    if (member && modern->is_up_to_date() && member->progress.assigned != modern->assignment())
      findings_.fail("a member does not learn its assignment");
  }

  void collect_responses() {
    for (auto& [token, response] : std::exchange(coordinator_->replies, {})) {
      const auto* commit = std::get_if<wire::OffsetCommitResponse>(&response);
      if (commit && commit->topics.at(0).partitions.at(0).error_code == 0)
        acknowledged_offset_ = std::max(acknowledged_offset_, commits_.at(token));
      const auto host = std::ranges::find(hosts_, std::optional(token), &Host::token);
      if (host == hosts_.end()) continue;
      host->token.reset();
      host->response = std::move(response);
    }
  }

  bool is_member(const Client& client) const {
    const GroupPointer group = coordinator_.group();
    if (const ClassicGroup* classic = as_classic(group)) return classic->has_member(client.member_id);
    return group && as_modern(group)->members.contains(client.member_id);
  }

  // Runs without faults for longer than any session.
  void run_without_faults() {
    for (int round = 0; round < 25 && !findings_.has_failed(); ++round) {
      for (Host& host : hosts_) {
        if (host.client) host.client->poll();
        for (int step = 0; step < 3 && host.client; ++step) observe([&] { proceed(host); });
        observe([&] { coordinator_.commit_all(); });
      }
      observe([&] { pass(4'000); });
    }
  }

  void settle() {
    for (Host& host : hosts_)
      if (host.classic()) host.classic()->has_faulty_assignor = false;
    run_without_faults();
    // Only a classic leader can correct its own assignment. Only a client can ask for what a late request was given.
    if (has_late_requests_ || (has_faulty_leaders_ && as_classic(coordinator_.group()))) {
      for (Host& host : hosts_) {
        if (host.classic()) host.classic()->must_rejoin = true;
        else if (host.client) give_up(host);
      }
      run_without_faults();
    }
    if (std::ranges::none_of(hosts_, [](const Host& host) { return host.client != nullptr; })) return;
    std::map<int32_t, int> owners;
    for (const Host& host : hosts_)
      for (const int32_t partition : host.client ? host.client->partitions() : std::set<int32_t>{}) ++owners[partition];
    for (int32_t partition = 0; partition < topic_size_; ++partition) {
      if (owners[partition] == 0) findings_.fail("a partition has no owner in the end");
      if (owners[partition] > 1 && type_ != GroupType::SHARE) findings_.fail("a partition has two owners in the end");
    }
    if (std::cmp_greater(owners.size(), topic_size_)) findings_.fail("a partition that does not exist stays assigned");
  }

  GroupType type_;
  double classic_share_;
  Prng prng_;
  runtime::Findings& findings_;
  double loss_ = prng_.chance(0.5) ? 0.03 : 0.2;
  bool has_late_requests_ = prng_.chance(is_mixed() ? 0.15 : 0.4);
  bool has_faulty_leaders_ = classic_share_ > 0 && prng_.chance(0.3);  // also by outdated metadata
  // A leader or a deleted topic may give these two owners, which the coordinator can only end.
  std::set<int32_t> unchecked_ = has_faulty_leaders_ ? std::set{doubled_partition} : std::set<int32_t>{};
  FaultyCoordinator coordinator_{prng_};
  std::vector<Host> hosts_ = std::vector<Host>(3 + prng_.below(2));
  int32_t topic_size_ = 5;
  Uuid topic_id_{1, 2};
  std::map<Token, int64_t> commits_;
  int64_t last_offset_ = 0;
  int64_t acknowledged_offset_ = -1;
};

runtime::Findings run_seeds(GroupType type, double classic_share, uint64_t seeds) {
  return runtime::Findings::of_seeds(
      seeds, [&](uint64_t seed, runtime::Findings& findings) { Course(type, classic_share, seed, findings).run(); });
}

TEST(SeededClients, ARepeatedRequestIsHarmlessInEachProtocol) {
  for (const GroupType type : {GroupType::CLASSIC, GroupType::CONSUMER, GroupType::SHARE, GroupType::STREAMS}) {
    SCOPED_TRACE(type_name(type));
    run_seeds(type, type == GroupType::CLASSIC ? 1 : 0, 40)
        .expect_none_after({"lost requests", "lost responses", "late requests", "restarts"});
  }
}

TEST(SeededClients, APartitionHasOneOwnerThroughConversionsInBothDirections) {
  run_seeds(GroupType::CONSUMER, 0.85, 200)
      .expect_none_after({"conversions from classic PreparingRebalance", "conversions from classic CompletingRebalance",
                          "conversions from classic Stable", "conversions from consumer Assigning",
                          "conversions from consumer Reconciling", "conversions from consumer Stable", "restarts"});
}

}  // namespace clients_test
}  // namespace castellan::group::seeded
