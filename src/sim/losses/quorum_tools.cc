// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/losses/quorum_tools.h"

#include "metadata/quorum/drop_metadata.h"
#include "metadata/quorum/drop_plan.h"
#include "metadata/quorum/dropped_epochs.h"
#include "metadata/quorum/history_comparison.h"
#include "metadata/quorum/recover.h"

namespace castellan::sim::cluster {

namespace {

Result<quorum::Survey> survey_node(Node& node) {
  TRY_VOID(node.write_identity());
  return quorum::survey_directory(node.disk().memory(), Node::directory);
}

// Copies another node's metadata directory beside the own one, and returns its path.
Result<std::string> copy_metadata_directory(Node& from, io::FileSystem& files) {
  const std::string own = "/own";
  std::string copy = "/rescued";
  TRY_VOID(files.remove_all(copy));
  TRY_VOID(files.rename(Node::directory, own));
  TRY_VOID(copy_directory(from.disk().memory(), files, Node::directory));
  TRY_VOID(files.rename(Node::directory, copy));
  TRY_VOID(files.rename(own, Node::directory));
  TRY_VOID(files.sync_directory("/"));
  return copy;
}

}  // namespace

Result<Node*> recover_from_longest_log(Node& voter, const std::vector<Node*>& nodes) {
  std::vector<quorum::StoredLog> logs;
  for (Node* node : nodes) {
    TRY(const auto survey, survey_node(*node));
    TRY(auto log, quorum::read_stored_log(node->disk().memory(), survey));
    logs.push_back(std::move(log));
  }
  Node* source = nodes.at(quorum::find_longest_log(logs));
  io::FileSystem& files = voter.disk().memory();
  TRY(const std::string from, source == &voter ? Node::directory : copy_metadata_directory(*source, files));
  // A restored controller may have served requests, which the operator would repeat.
  quorum::RecoveryOptions options{.node = NodeId{voter.id()},
                                  .listeners = voter.endpoints_of(Network::name_of(voter.id())),
                                  .gives_up_changes = true};
  TRY(options.source, quorum::survey_log(files, from));
  TRY(const auto plan, quorum::plan_recovery(files, Node::directory, options));
  TRY_VOID(quorum::recover(files, plan, voter.clock().wall()));
  return source;
}

// The tool has one file system, and a simulated broker has two. So the plan reads a copy of the metadata directory.
Result<void> run_drop_metadata(Node& node, std::optional<Offset> from, io::FileSystem* disk,
                               const std::vector<std::string>& log_dirs) {
  io::FileSystem& files = node.disk().memory();
  const WallTime now = node.clock().wall();
  TRY(const auto survey, survey_node(node));
  TRY_VOID(quorum::check_may_drop(survey, {}, true));
  if (disk != nullptr) TRY_VOID(copy_directory(files, *disk, Node::directory));
  TRY(const auto plan, quorum::plan_drop(disk != nullptr ? *disk : files, survey,
                                         {.from = from, .log_dirs = log_dirs, .gives_up_changes = true}));
  if (disk != nullptr) {
    TRY_VOID(disk->remove_all(Node::directory));
    TRY_VOID(quorum::set_folders_aside(*disk, log_dirs, plan.strays, now));
  }
  const bool is_controller = node.setup().controller;
  TRY_VOID(from ? quorum::drop_metadata_tail(files, survey, is_controller, *from, now)
                : quorum::drop_metadata(files, survey, is_controller));
  return {};
}

}  // namespace castellan::sim::cluster
