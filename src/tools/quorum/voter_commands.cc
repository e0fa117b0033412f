// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/quorum/voter_commands.h"

#include <ranges>
#include <thread>

#include "common/base/parse_number.h"
#include "protocol/wire/messages/add_raft_voter_request.h"
#include "protocol/wire/messages/add_raft_voter_response.h"
#include "protocol/wire/messages/remove_raft_voter_request.h"
#include "protocol/wire/messages/remove_raft_voter_response.h"
#include "protocol/wire/operator_tags.h"
#include "tools/cluster/nodes.h"
#include "tools/exceptions.h"
#include "tools/quorum/quorum_state.h"
#include "tools/terminal.h"

namespace castellan::cli {

namespace {

constexpr std::array<std::string_view, 4> voter_command_names{"add", "remove", "replace", "transfer-leadership"};

constexpr std::string_view auto_join_advice =
    "With controller.quorum.auto.join.enable=true, a node adds itself again. Stop such a node before its removal.";

class VoterCommand {
 public:
  VoterCommand(const Parsed& parsed, int32_t id, const AdminConnection& connection, Environment& environment)
      : intent_(static_cast<VoterIntent>(std::ranges::find(voter_command_names, parsed.command) -
                                         voter_command_names.begin())),
        id_(id),
        is_dry_run_(parsed.has("dry-run")),
        deadline_(client::Deadline::in(std::chrono::seconds(parsed.integer("timeout", 120)))),
        connection_(connection),
        environment_(environment),
        cluster_(connection.options) {}

  Result<void> run() {
    using enum VoterStep::Kind;
    TRY(quorum_, watch_quorum(cluster_, id_));
    while (true) {
      const VoterStep step = next_voter_step(quorum_.members, intent_, id_);
      if (step.kind == done) return finish(step);
      if (step.kind == refuse || (step.kind == wait && is_dry_run_)) return mistake("{}", step.text);
      TRY(const std::string obstacle, step.kind == wait ? step.text : take(step));
      if (obstacle.empty() && is_dry_run_) continue;
      if (!obstacle.empty()) TRY_VOID(wait_for(obstacle));
      TRY(quorum_, watch_quorum(cluster_, id_));
    }
  }

 private:
  using Listeners = std::vector<wire::AddRaftVoterRequest::Listener>;

  void say(const std::string& line) { environment_.out << line << '\n' << std::flush; }

  Result<void> finish(const VoterStep& step) {
    if (!is_dry_run_ || !has_changed_) say(step.text + (has_changed_ ? "" : " Nothing was changed."));
    say((is_dry_run_ && has_changed_ ? "Afterwards: " : "") + quorum_.members.tolerance_text());
    if (intent_ != VoterIntent::remove || !has_changed_ || is_dry_run_) return {};
    say(std::string(auto_join_advice));
    say(fmt::format("When the node has stopped for good, run: castellan cluster unregister-controller --id {}", id_));
    return {};
  }

  Result<void> wait_for(const std::string& obstacle) {
    if (deadline_.over() || is_dry_run_)
      return mistake("{}\n{} The same command continues from here.", obstacle, quorum_.members.tolerance_text());
    if (std::exchange(last_obstacle_, obstacle) != obstacle) environment_.err << "Waiting: " << obstacle << '\n';
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    return {};
  }

  // Returns an empty text after the step, or why it cannot be taken yet.
  Result<std::string> take(const VoterStep& step) {
    using enum VoterStep::Kind;
    if (step.kind == remove && intent_ == VoterIntent::remove && has_changed_)
      return mistake("Node {} has become a voter again. {}", id_, auto_join_advice);
    // The address is needed before the old voter is removed, because its entry may be the only source.
    if (step.kind == add || (step.kind == remove && intent_ == VoterIntent::replace)) {
      TRY(std::string obstacle, find_listeners());
      if (!obstacle.empty()) return obstacle;
    }
    if (!is_dry_run_) {
      TRY(std::string obstacle, send(step));
      if (!obstacle.empty()) return obstacle;
    }
    has_changed_ = true;
    apply_voter_step(quorum_.members, step);
    const std::string voter = fmt::format("voter {} with directory id {}", id_, step.member.directory);
    if (step.kind == remove) say(fmt::format("{} {}.", is_dry_run_ ? "Would remove" : "Removed", voter));
    else if (step.kind == add)
      say(fmt::format("{} {} at {}:{}.", is_dry_run_ ? "Would add" : "Added", voter, listeners_.front().host,
                      listeners_.front().port));
    else say(fmt::format("{} the leader to resign in favor of {}.", is_dry_run_ ? "Would ask" : "Asked", voter));
    // Another voter may win the election.
    return step.kind == transfer_leadership && !is_dry_run_ && deadline_.over() ? "Another voter keeps winning." : "";
  }

  // The registration has the node's present address, but only on the listener that is asked.
  Result<Listeners> registered_listeners() const {
    TRY(auto options, options_for_controllers(connection_));
    TRY(const auto registered, describe_cluster({std::move(options), {}}));
    const auto wanted = std::ranges::find(registered.brokers, id_, &ClusterNode::broker_id);
    if (wanted == registered.brokers.end()) return Listeners();
    for (const auto& voter : quorum_.addresses) {
      const auto known = std::ranges::find(registered.brokers, voter.node_id, &ClusterNode::broker_id);
      for (const auto& listener : voter.listeners) {
        if (known != registered.brokers.end() && known->host == listener.host && known->port == listener.port)
          return Listeners{{listener.name, wanted->host, static_cast<uint16_t>(wanted->port)}};
      }
    }
    return Listeners();
  }

  Result<std::string> find_listeners() {
    if (!listeners_.empty()) return "";
    const auto registered = registered_listeners();
    listeners_ = registered.value_or(Listeners());
    // A registration outlives its node. The other controllers have responded, so this one must too.
    if (!listeners_.empty()) {
      const io::Endpoint address{listeners_.front().host, listeners_.front().port};
      if (const auto versions = ask_api_versions(connection_, address); !versions) {
        listeners_.clear();
        return fmt::format("Node {} is no running controller: {}. Check its process.roles.", id_,
                           versions.error().message);
      }
    }
    const auto old = std::ranges::find(quorum_.addresses, id_, &wire::DescribeQuorumResponse::Node::node_id);
    if (listeners_.empty() && old != quorum_.addresses.end()) {
      for (const auto& listener : old->listeners) listeners_.push_back({listener.name, listener.host, listener.port});
    }
    if (!listeners_.empty()) return "";
    if (registered) return fmt::format("Node {} has not registered as a controller. Check its process.roles.", id_);
    return mistake(
        "Only the controllers know the address of node {}: {}\nGive --bootstrap-controller, and "
        "--command-config if their listener needs it.",
        id_, registered.error().message);
  }

  template <class Response, class Request>
  Result<std::string> ask(Request request) {
    using enum ErrorCode;
    request.cluster_id.reset();
    TRY(const auto response, cluster_.ask<Response>(request, 0, top_error<Response>));
    const ErrorCode error = top_error(response);
    // After an unanswered attempt, the change may be in force. The next look at the quorum shows that.
    if (error == REQUEST_TIMED_OUT || error == DUPLICATE_VOTER || error == VOTER_NOT_FOUND)
      return response.error_message.value_or("The leader has not confirmed the change yet.");
    if (error == INVALID_REQUEST && intent_ == VoterIntent::transfer_leadership) {
      return mistake(
          "The leader, node {}, has no request for this: it runs Apache Kafka or an earlier release. It "
          "resigns when it is stopped.",
          quorum_.members.leader);
    }
    TRY_VOID(succeeded(response));
    return "";
  }

  Result<std::string> send(const VoterStep& step) {
    if (step.kind == VoterStep::Kind::remove) {
      return ask<wire::RemoveRaftVoterResponse>(
          wire::RemoveRaftVoterRequest{.voter_id = id_, .voter_directory_id = step.member.directory});
    }
    wire::AddRaftVoterRequest request{
        .timeout_ms = 10'000, .voter_id = id_, .voter_directory_id = step.member.directory};
    if (step.kind == VoterStep::Kind::add) request.listeners = listeners_;
    else request.unknown_tagged_fields.push_back({.tag = wire::leadership_transfer_tag});
    return ask<wire::AddRaftVoterResponse>(std::move(request));
  }

  const VoterIntent intent_;
  const int32_t id_;
  const bool is_dry_run_;
  const client::Deadline deadline_;
  const AdminConnection& connection_;
  Environment& environment_;
  client::Cluster cluster_;
  WatchedQuorum quorum_;
  Listeners listeners_;
  std::string last_obstacle_;
  bool has_changed_ = false;
};

}  // namespace

std::vector<Command> voter_commands() {
  constexpr std::array helps{
      "Makes a running controller a voter. Finds its directory id and its address, and waits until it has caught up.",
      "Removes a voter, unless the quorum would lose its majority.",
      "Replaces a voter whose disk is lost. First format the new disk with 'castellan storage format -c FILE -t "
      "CLUSTER_ID --no-initial-controllers', and start the node. 'castellan cluster cluster-id' prints the id.",
      "Makes a voter the leader of the quorum, and so the active controller."};
  const std::vector<Option> options = with_connection(
      {{.name = "--dry-run", .help = "Checks the steps against the cluster, and prints them. Changes nothing."},
       {.name = "--timeout",
        .value = "TIME",
        .type = Option::Type::seconds,
        .help = "How long to wait for the node: seconds, or a time such as 10m. Default: 2m."}});
  std::vector<Command> commands;
  for (const auto& [name, help] : std::views::zip(voter_command_names, helps))
    commands.push_back({name, help, options, "ID", "The controller's node.id.", {}, Command::Words::plain, true});
  return commands;
}

bool is_voter_command(std::string_view name) { return std::ranges::contains(voter_command_names, name); }

Result<void> run_voter_command(const Parsed& parsed, const AdminConnection& connection, Environment& environment) {
  const auto id = parsed.positionals.size() == 1 ? parse_number<int32_t>(parsed.positionals.front()) : std::nullopt;
  if (id.value_or(-1) < 0) return parsed.usage("give the node.id of one controller, such as 3");
  on_interrupt_say("The same command continues from here.");
  return VoterCommand(parsed, *id, connection, environment).run();
}

}  // namespace castellan::cli
