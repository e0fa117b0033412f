// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What people do to a quorum while all else goes wrong: change its voters, upgrade it, replace and empty disks.

#include <algorithm>
#include <cerrno>

#include "common/base/check.h"
#include "metadata/quorum/acknowledged.h"
#include "protocol/record/batch.h"
#include "sim/storm.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/add_raft_voter_request.h"
#include "protocol/wire/messages/remove_raft_voter_request.h"
#include "protocol/wire/messages/update_features_request.h"

namespace castellan::sim {

using std::chrono::milliseconds;

void Storm::ask_leader(int16_t key, int16_t version, Bytes body) {
  Node* leader = world_.leader();
  if (!leader) return;
  world_.network.request(-100, leader->id(), {.api_key = key, .api_version = version, .body = std::move(body), .listener = "CONTROLLER"},
                         milliseconds(world_.plan.fetch_timeout_ms), nullptr, [](const Result<Bytes>&) {});
}

void Storm::change_voters(Prng& random) {
  Node* leader = world_.leader();
  if (!leader) return;
  const raft::VoterSet& voters = leader->core()->voters();
  const bool add = random.chance(0.55);
  const uint64_t which = random.next();
  std::vector<Node*> others;
  for (auto& node : world_.nodes) {
    if (node->setup().controller && !voters.contains(node->key())) others.push_back(node.get());
  }
  if (add && !others.empty()) {
    change_asked_ = world_.schedule.now();
    Node& joins = *others[which % others.size()];
    // Now and then an address where nobody is.
    const std::string host = random.chance(0.15) ? "nowhere" : world_.network.address_of(joins.id());
    return add_voter(joins, host, random.chance(0.5));
  }
  // A dead voter and one less would leave no majority.
  if (voters.size() < 2 || !dead_.empty() || !addresses_known()) return;
  if (std::ranges::any_of(voters, [&](const auto& entry) { return world_.lacks(entry.second.key); })) return;
  change_asked_ = world_.schedule.now();
  auto voter = voters.begin();
  std::advance(voter, static_cast<ptrdiff_t>(which % voters.size()));
  // Half of the removals take the leader out.
  if (random.chance(0.4) && voters.find(NodeId{leader->id()})) voter = std::ranges::find_if(voters, [&](const auto& entry) { return entry.first.value == leader->id(); });
  remove_voter(voter->second.key);
  // Some are struck in that very moment: who writes that it goes is the one who has to be replaced.
  if (!ambush_ && random.chance(0.3)) ambush_ = Ambush{1, random.chance(0.5) ? Trouble::kill : Trouble::pause, Prng(random.next())};
}

void Storm::add_voter(const Node& joins, const std::string& host, bool ack_when_committed) {
  wire::AddRaftVoterRequest request;
  request.cluster_id = Node::cluster_id;
  request.timeout_ms = static_cast<int32_t>(world_.plan.fetch_timeout_ms);
  request.voter_id = joins.id();
  request.voter_directory_id = joins.key().directory.value;
  request.listeners.push_back({.name = "CONTROLLER", .host = host, .port = 9093});
  if (joins.setup().two_listeners) request.listeners.push_back({.name = Network::second_listener, .host = host, .port = Network::second_port});
  request.ack_when_committed = ack_when_committed;
  if (world_.trace) world_.trace("the operator adds voter {}", joins.key());
  ask_leader(80, 1, *wire::encode_to_bytes(request, 1));
}

void Storm::remove_voter(raft::ReplicaKey key) {
  wire::RemoveRaftVoterRequest request;
  request.cluster_id = Node::cluster_id;
  request.voter_id = key.id.value;
  request.voter_directory_id = key.directory.value;
  if (world_.trace) world_.trace("the operator removes voter {}", key);
  ask_leader(81, 0, *wire::encode_to_bytes(request, 0));
}

void Storm::upgrade() {
  wire::UpdateFeaturesRequest request;
  request.timeout_ms = static_cast<int32_t>(world_.plan.fetch_timeout_ms);
  auto& update = request.feature_updates.emplace_back();
  update.feature = "kraft.version";
  update.max_version_level = 1;
  if (world_.trace) world_.trace("the operator asks for kraft.version 1");
  ask_leader(57, 1, *wire::encode_to_bytes(request, 1));
}

// Whether everything that is committed is on the disks of a majority of the voters even without this node.
bool Storm::majority_has_everything_without(const Node& node) {
  Node* leader = world_.leader();
  const LogEntry* last = world_.committed.last();
  if (!leader || !last) return false;
  const raft::VoterSet& voters = leader->core()->voters();
  // While a change of the voters is not committed, others may go by those before.
  const LogMirror& log = leader->disk().log();
  if (VoterHistory::voters_at(log, world_.committed.end() - 1) != VoterHistory::voters_at(log, log.end())) return false;
  size_t have = 0;
  for (const auto& [id, voter] : voters) {
    const Node& other = world_.node(id.value);
    // Not by the voter's key: static voters are known without their directories.
    if (id.value == node.id() || dead_.contains(voter.key) || world_.lacks(other.key())) continue;
    if (other.core() && other.core()->is_blank()) continue;  // it may have everything, and does not vote all the same
    const LogEntry* has = other.disk().log().at(last->base);
    if (other.disk().log().durable_end() >= last->end && has && has->crc == last->crc) ++have;
  }
  return have >= voters.majority();
}

// A change of the voters that was asked for may still be on its way.
bool Storm::change_may_come() const {
  return change_asked_.nanoseconds > 0 && world_.schedule.now() - change_asked_ < milliseconds(5 * world_.plan.fetch_timeout_ms);
}

void Storm::replace(Node& node, Prng& random) {
  if (!node.setup().controller || !dead_.empty() || !addresses_known() || !majority_has_everything_without(node)) return;
  // A change may still be on its way, also one that the node itself asked for: the disk would be a voter when it is gone.
  Node* leader = world_.leader();
  if (world_.plan.auto_join && leader && !leader->core()->voters().contains(node.key())) return;
  if (change_may_come()) return;
  if (node.running()) node.kill();
  dead_.insert(node.key());
  world_.loses_log(node);
  node.replace_disk();
  start_later(node, random);
}

// A voter that moved is found by nobody before a leader has its new address. So the others must do without it.
void Storm::move(Node& node, Prng& random) {
  if (!node.setup().controller || !dead_.empty() || !addresses_known() || !majority_has_everything_without(node)) return;
  if (change_may_come()) return;
  if (node.running()) node.kill();
  node.move();
  start_later(node, random);
}

bool Storm::addresses_known() {
  Node* leader = world_.leader();
  if (!leader || !leader->core() || leader->core()->changes_voters()) return false;
  return std::ranges::all_of(leader->core()->voters(), [&](const auto& entry) {
    const auto at = entry.second.endpoints.find("CONTROLLER");
    return at != entry.second.endpoints.end() && at->second.host == world_.network.address_of(entry.first.value);
  });
}

// Only what is large finds no room: the log goes on, and so does the node.
void Storm::fill_disk(Node& node, Prng& random) {
  if (world_.expects_failure(node.id())) return;
  if (world_.trace) world_.trace("node {}: the disk has no room for a snapshot", node.id());
  node.disk().memory().fail_when([](io::MemoryFileSystem::Operation operation, const std::string& path) -> std::optional<int> {
    return operation == io::MemoryFileSystem::Operation::write && path.ends_with(".part") ? std::optional(ENOSPC) : std::nullopt;
  });
  world_.schedule.after(milliseconds(random.between(0, 8 * world_.plan.step_ms)), [this, &node] {
    if (!world_.expects_failure(node.id())) node.disk().memory().fail_when(nullptr);
  });
}

bool Storm::may_lose_log(Node& node) {
  if (world_.expects_failure(node.id())) return false;  // one thing at a time: its disk takes no writes, perhaps
  if (!node.setup().controller || !dead_.empty() || node.disk().log().end() == 0 || !addresses_known() || !majority_has_everything_without(node)) return false;
  if (change_may_come()) return false;
  // Between the two syncs the log has records that the node has not acknowledged. The checkers count them as promised.
  const auto acknowledged = quorum::AcknowledgedFile(node.disk().memory(), Node::directory).read();
  return acknowledged && *acknowledged && (*acknowledged)->position.offset.value >= node.disk().log().durable_end();
}

void Storm::wipe(Node& node, Prng& random) {
  if (!may_lose_log(node)) return;
  if (node.running()) node.kill();
  world_.loses_log(node);
  world_.loses_promises(node.key());
  node.wipe_log();
  start_later(node, random);
}

// The disk gives back another byte than was written. Others have the record.
void Storm::damage(Node& node, Prng& random) {
  if (!may_lose_log(node)) return;
  std::vector<std::string> logs;
  const auto entries = node.disk().list(Node::folder);
  CHECK(entries.has_value(), "{}", entries ? "" : entries.error().message);
  for (const auto& entry : *entries) {
    if (entry.name.ends_with(".log")) logs.push_back(io::join(Node::folder, entry.name));
  }
  const std::string path = logs.at(random.below(logs.size()));
  if (node.running()) node.kill();
  const auto file = node.disk().memory().open(path, io::OpenMode::read_write);
  const auto bytes = node.disk().read_file(path);
  if (!file || !bytes) return start_later(node, random);
  // Among the records of a batch: the checkers read its header.
  std::vector<std::pair<size_t, size_t>> batches;
  for (size_t at = 0; at + record::batch_header_size < bytes->size();) {
    const record::BatchView batch(BytesView(*bytes).subspan(at));
    // A power failure can leave a hole of zeros in place of a header.
    if (batch.size() <= record::batch_header_size || at + batch.size() > bytes->size()) break;
    batches.emplace_back(at, batch.size());
    at += batch.size();
  }
  if (batches.empty()) return start_later(node, random);
  world_.loses_log(node);
  const auto [begin, size] = batches[random.below(batches.size())];
  const uint64_t position = begin + record::batch_header_size + random.below(size - record::batch_header_size);
  uint8_t byte = 0;
  CHECK((*file)->read_at(position, std::span(&byte, 1)).has_value());
  byte ^= static_cast<uint8_t>(1u << random.below(8));
  CHECK((*file)->write_at(position, std::span(&byte, 1)).has_value() && (*file)->sync().has_value());
  if (world_.trace) world_.trace("node {}: a bit of {} flips at byte {}", node.id(), path, position);
  start_later(node, random);
}

}  // namespace castellan::sim
