// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The controllers lose their metadata, and an operator follows doc/operations/runbooks/lost-quorum.md with the code of
// `castellan quorum compare`, `recover` and `drop-metadata`. A failure of a tool is a violation.
// One thread, at the top level.

#pragma once

#include "sim/cluster/cluster.h"

namespace castellan::sim::cluster {

struct ControllerCopies {
  std::vector<Node::Volume> volumes;  // in the order of Cluster::controllers
  image::ImagePtr image;              // the metadata at that time
  int64_t end_offset = 0;             // of the longest log
};
ControllerCopies copy_controllers(Cluster& cluster);
// Returns whether the running node knows of a committed change of the metadata that the copies lack.
bool has_later_change(Node& node, const ControllerCopies& copies);
// Kills the controllers, and gives them the copies. They stay down.
void restore_controllers(Environment& environment, Cluster& cluster, ControllerCopies copies);
// Tells the checker that the elections after `copied` may be repeated with another winner.
void lose_leader_epochs(Environment& environment, const image::Image& copied);

// What the operator does about a node that has changes which the leader lacks.
enum class Refusal : uint8_t { wait, drop_metadata };
// Ends each process that exits because its metadata log contradicts the leader's. It stays down.
void end_contradicted_nodes(Environment& environment, Cluster& cluster, Refusal refusal);
// Lets the time pass, and ends such processes meanwhile.
void run_with_two_histories(Environment& environment, Cluster& cluster, Duration time);

// Kills all nodes, and makes one controller the only voter, with the longest log of any node but `absent`. The other
// controllers become voters, some with new disks. The brokers stay down. `copied` is the metadata of the restored
// copies.
void rebuild_quorum(Environment& environment, Cluster& cluster, const image::ImagePtr& copied,
                    const BrokerMachine* absent);

// Runs the controllers and these brokers on empty metadata directories until the brokers are ready. All brokers are
// down before and afterwards. The nodes then have their own directories again, and the controllers run.
void run_on_empty_metadata(Environment& environment, Cluster& cluster, const std::vector<BrokerMachine*>& brokers);

}  // namespace castellan::sim::cluster
