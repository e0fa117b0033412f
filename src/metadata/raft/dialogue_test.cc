// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Runs the dialogues in testdata/*.txt: an input a line, and under it what the core did. Invariants are checked after each.
// REWRITE=1 writes the answers anew; read the difference before it is committed.
//
//   > start id=1 voters=1,2,3 epoch=2 leader=1 log=1:0,2:5 end=9
//   > tick 2000            time goes on by that many milliseconds
//   > wait 2000            the same, before the core is told of it
//   > synced               all that is waiting for the disk is on it (synced 3: only that id)
//   > propose 2            as leader, a batch of two records
//   > vote from=2 epoch=3 last=9-2     requests of others: the answer names it by number
//   > answer vote granted from=2       answers the last request that was sent to 2 (late: the one before it; change: one for a voter change)
//   > control-records                  what the last append with control records says in them

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "metadata/raft/dialogue_messages.h"
#include "metadata/raft/invariants.h"
#include "metadata/raft/text.h"

namespace castellan::raft {
namespace dialogue_test {

class Dialogue {
 public:
  std::string run(const std::string& line, int number) {
    const Command command(line);
    output_.clear();
    perform(command, number);
    settle();
    return output_;
  }

 private:
  Now now() const { return {{time_ms_ * 1'000'000}, {1'000'000 + time_ms_}}; }

  void perform(const Command& command, int number) {
    if (command.name == "start") return start(command);
    if (command.name == "tick") {
      time_ms_ += std::stoll(command.words.at(0));
      return step(Tick{});
    }
    if (command.name == "wait") {
      time_ms_ += std::stoll(command.words.at(0));
      return;
    }
    if (command.name == "next-deadline") {
      const auto next = core_->next_deadline();
      output_ += next == MonotonicTime::never() ? "never\n" : fmt::format("in {} ms\n", next.nanoseconds / 1'000'000 - time_ms_);
      return;
    }
    if (command.name == "summary") {
      output_ += summary_of(*core_) + "\n";
      return;
    }
    if (command.name == "control-records") {
      output_ += control_records_;
      return;
    }
    if (command.name == "synced") {
      if (!command.words.empty()) return step(Synced{std::stoll(command.words[0])});
      for (const int64_t id : std::exchange(unsynced_, {})) step(Synced{id});
      return;
    }
    if (command.name == "propose") {
      const int64_t records = std::stoll(command.words.at(0));
      const Epoch epoch{static_cast<int32_t>(command.number("epoch", core_->epoch().value))};
      const Offset base{command.number("at", core_->next_offset().value)};
      return step(Proposal{epoch, base, base + records, batch_of(base, epoch, records)});
    }
    if (command.name == "lost") return step(PeerLost{NodeId{static_cast<int32_t>(command.number("node", 0))}});
    if (command.name == "resign") return step(Resign{Epoch{static_cast<int32_t>(command.number("epoch", core_->epoch().value))}});
    if (command.name == "upgrade") {
      return step(UpgradeKRaftVersion{static_cast<uint64_t>(number), Epoch{static_cast<int32_t>(command.number("epoch", core_->epoch().value))},
                                      static_cast<int16_t>(command.number("level", 1)), command.says("validate")});
    }
    if (command.name == "shut-down") return step(ShutDown{});
    if (command.name == "snapshot-written") return step(SnapshotWritten{command.position("id")});
    if (command.name == "snapshot-stored") return step(SnapshotStored{.id = command.position("id"), .voters = {}, .kraft_version = {}});
    if (command.name == "snapshot-not-stored") return step(SnapshotNotStored{command.position("id")});
    if (command.name == "discard-tail") return step(DiscardTail{Offset{command.number("end", 0)}});
    if (command.name == "address") {
      output_ += core_->has_outdated_address() ? "outdated\n" : "current\n";
      return;
    }
    if (command.name == "cleaned") return step(LogCleaned{Offset{command.number("start", 0)}});
    if (command.name == "may-snapshot") {
      const auto result = core_->may_snapshot(command.position("id"));
      output_ += result ? "yes\n" : "no: " + result.error().message + "\n";
      return;
    }
    if (command.name == "answer") return answer(command);
    step(request_of(command, static_cast<uint64_t>(number), core_->epoch()));
  }

  void start(const Command& command) {
    Config config{.cluster_id = "cluster", .id = NodeId{static_cast<int32_t>(command.number("id", 1))}};
    const int id = config.id.value;
    config.directory = directory_of(std::max(id, 0) + (command.says("new-disk") ? 100 : 0));
    config.default_listener = "CONTROLLER";
    config.listeners = {{"CONTROLLER", {fmt::format("host{}", id), static_cast<uint16_t>(command.number("port", 9093))}}};
    config.can_become_voter = !command.says("broker");
    if (command.has("bootstrap")) config.bootstrap_servers = {{command.text("bootstrap"), 9093}};
    config.auto_join = command.says("auto-join");
    config.write_patience = std::chrono::milliseconds(command.number("patience", 0));
    config.gather_patience = std::chrono::milliseconds(command.number("gather-patience", 0));
    config.news_patience = std::chrono::milliseconds(command.number("news-patience", 0));
    config.seed = 1;
    Recovered recovered;
    std::vector<Voter> voters;
    const bool dynamic = command.has("kraft");
    for (const auto& item : command.list("voters")) voters.push_back(voter_of(std::stoi(item), dynamic));
    if (dynamic) {
      const Offset at{command.number("kraft", -1)};
      recovered.kraft_version.add(at, 1);
      recovered.voters.add(at, VoterSet(voters));
      if (at.value < 0) recovered.log.snapshots.insert(bootstrap_snapshot);
    } else {
      config.static_voters = VoterSet(voters);
    }
    if (command.has("configured")) {
      std::vector<Voter> configured;
      for (const auto& item : command.list("configured")) configured.push_back(voter_of(std::stoi(item), false));
      config.static_voters = VoterSet(configured);
    }
    for (const auto& item : command.list("log")) {
      const size_t colon = item.find(':');
      recovered.log.epochs.assign(Epoch{std::stoi(item)}, Offset{std::stoll(item.substr(colon + 1))});
    }
    recovered.log.start = Offset{command.number("begin", 0)};
    recovered.log.end = recovered.log.synced_end = Offset{command.number("end", recovered.log.start.value)};
    if (command.has("snapshot")) recovered.log.snapshots.insert(command.position("snapshot"));
    if (command.has("epoch")) {
      recovered.election = ElectionState{.epoch = Epoch{static_cast<int32_t>(command.number("epoch", 0))},
                                         .leader = NodeId{static_cast<int32_t>(command.number("leader", -1))}};
      if (command.has("voted")) {
        const auto voted = static_cast<int32_t>(command.number("voted", 0));
        recovered.election->voted = ReplicaKey{NodeId{voted}, directory_of(voted)};
      }
    }
    if (command.has("acknowledged")) recovered.acknowledged = command.position("acknowledged");
    recovered.committed = Offset{command.number("committed", 0)};
    unsynced_.clear();
    sent_.clear();
    changes_sent_.clear();
    control_records_.clear();
    core_ = std::make_unique<Core>(std::move(config), std::move(recovered), now());
    invariants_ = {};
  }

  void answer(const Command& command) {
    const NodeId from{static_cast<int32_t>(command.number("from", 0))};
    const bool change = command.words.at(0) == "change" || command.words.at(0) == "describe" || command.says("to-change");
    const std::vector<uint64_t>& sent = (change ? changes_sent_ : sent_)[from];
    const size_t back = command.says("late") ? 2 : 1;
    ASSERT_GE(sent.size(), back) << "nothing was sent to " << from.value;
    step(Response{.request_id = sent[sent.size() - back], .body = answer_of(command, core_->epoch(), core_->log().end)});
  }

  void step(Input input) {
    core_->step(now(), std::move(input));
    settle();
  }

  void settle() {
    for (const Action& action : core_->take_actions()) {
      output_ += to_text(action);
      if (const auto* send = std::get_if<Send>(&action); send && send->to.value >= 0 && send->address.host != fmt::format("host{}", send->to)) {
        output_ += " at=" + send->address.host;
      }
      output_ += "\n";
      if (const auto* save = std::get_if<SaveElection>(&action)) unsynced_.push_back(save->id);
      if (const auto* sync = std::get_if<Sync>(&action)) unsynced_.push_back(sync->id);
      if (const auto* send = std::get_if<Send>(&action)) {
        const bool change = std::holds_alternative<UpdateVoterRequest>(send->body) || std::holds_alternative<AddVoterRequest>(send->body) ||
                            std::holds_alternative<RemoveVoterRequest>(send->body) || std::holds_alternative<DescribeQuorumRequest>(send->body);
        (change ? changes_sent_ : sent_)[send->to].push_back(send->request_id);
      }
      if (const auto* append = std::get_if<Append>(&action)) note_control_records(append->batches);
    }
    invariants_.check(*core_);
  }

  void note_control_records(BytesView batches) {
    const auto scanned = scan_batches(batches, [&](const BatchSummary& batch) {
      if (batch.control) control_records_ = to_text(*batch.control);
      return true;
    });
    EXPECT_TRUE(scanned) << "damage was appended";
  }

  int64_t time_ms_ = 0;
  std::unique_ptr<Core> core_;
  Invariants invariants_;
  std::vector<int64_t> unsynced_;
  std::map<NodeId, std::vector<uint64_t>> sent_;
  std::map<NodeId, std::vector<uint64_t>> changes_sent_;  // of the own voter entry: beside the fetches
  std::string control_records_;
  std::string output_;
};

TEST(Dialogues, go_as_they_are_written) {
  const auto folder = std::filesystem::path(CASTELLAN_SOURCE_DIR) / "src/metadata/raft/testdata";
  int run = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    SCOPED_TRACE(entry.path().filename());
    std::ifstream file(entry.path());
    Dialogue dialogue;
    std::string expected, actual;
    int number = 0;
    for (std::string line; std::getline(file, line);) {
      expected += line + "\n";
      if (line.starts_with("> ")) ++number, actual += line + "\n" + dialogue.run(line.substr(2), number);
      else if (line.empty() || line.starts_with("#")) actual += line + "\n";
    }
    ++run;
    if (std::getenv("REWRITE")) std::ofstream(entry.path()) << actual;
    else EXPECT_EQ(actual, expected);
  }
  EXPECT_GT(run, 0);
}

}  // namespace dialogue_test
}  // namespace castellan::raft
