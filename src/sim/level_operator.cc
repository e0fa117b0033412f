// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/level_operator.h"

#include "log/metadata_snapshot.h"
#include "protocol/wire/codec.h"
#include "protocol/wire/messages/alter_user_scram_credentials_request.h"
#include "protocol/wire/messages/broker_registration_request.h"
#include "protocol/wire/messages/unregister_broker_request.h"
#include "protocol/wire/messages/update_features_request.h"

namespace castellan::sim {
namespace {

constexpr int32_t older_broker = 200;

// Each side of every level that changes what is stored, and the highest ones more often.
constexpr std::array target_levels =
    std::to_array<int16_t>({7, 10, 11, 12, 13, 14, 15, 16, 17, 22, 23, 29, 30, 32, 33, 33, 33, 34, 34, 34});

}  // namespace

LevelOperator::LevelOperator(World& world, Storm& storm, uint64_t seed)
    : world_(world), storm_(storm), random_(seed ^ 0x510e527fade682d1ULL) {}

void LevelOperator::begin() {
  if (world_.plan.has(Trouble::levels)) step();
}

void LevelOperator::step() {
  if (storm_.over()) return;
  const uint64_t choice = random_.below(20);
  if (choice < 11) change_levels();
  else if (choice < 16) add_credentials();
  else if (choice < 18) register_or_remove_older_broker();
  else change_software();
  // Some requests arrive while the one before waits for its commit.
  const int64_t gap_us =
      random_.chance(0.3) ? random_.between(1, 3000) : random_.between(1, world_.plan.step_ms * 1000);
  world_.schedule.after(std::chrono::microseconds(gap_us), [this] { step(); });
}

template <class Request>
void LevelOperator::send(const Request& request, int16_t version) {
  storm_.ask_leader(Request::info().key, version, *wire::encode_to_bytes(request, version));
}

void LevelOperator::change_levels() {
  constexpr int8_t upgrade = 1, safe_downgrade = 2, unsafe_downgrade = 3;
  const image::Features& features = world_.committed.image().features;
  const int16_t level = target_levels[random_.below(target_levels.size())];
  const bool lowers = level < features.version_or_minimum().level();
  const int8_t type = !lowers ? upgrade : random_.chance(0.25) ? safe_downgrade : unsafe_downgrade;
  wire::UpdateFeaturesRequest request;
  request.validate_only = random_.chance(0.05);
  request.feature_updates.push_back(
      {.feature = std::string(image::metadata_version_feature), .max_version_level = level, .upgrade_type = type});
  if (const bool has_elr = image::MetadataVersion::from_level(level)->elr_supported() && random_.chance(0.7);
      random_.chance(0.9)) {
    request.feature_updates.push_back({.feature = std::string(image::elr_version_feature),
                                       .max_version_level = has_elr,
                                       .upgrade_type = has_elr ? upgrade : safe_downgrade});
  }
  if (type == unsafe_downgrade && !request.validate_only) world_.levels.unsafe_downgrade_requested(level);
  if (world_.trace) world_.trace("the operator asks for metadata.version {}, upgrade type {}", level, type);
  send(request, 2);
  Node* leader = world_.leader();
  if (!lowers || !leader) return;
  // A change of the voters takes the place of the batches that are not written yet.
  if (random_.chance(0.4)) storm_.end_soon(*leader, random_.next());
  else if (world_.plan.has(Trouble::voters) && random_.chance(0.3)) storm_.change_voters(random_);
}

void LevelOperator::add_credentials() {
  wire::AlterUserScramCredentialsRequest request;
  // Enough that their removal does not fit into one fetch where those are small.
  for (int64_t user = random_.chance(0.2) ? 40 : 1; user > 0; --user)
    request.upsertions.push_back({.name = fmt::format("user-{}", user),
                                  .mechanism = 1,
                                  .iterations = 4096,
                                  .salt = {1},
                                  .salted_password = Bytes(32, 2)});
  send(request, 0);
}

void LevelOperator::register_or_remove_older_broker() {
  if (world_.committed.image().cluster.broker(NodeId{older_broker}))
    return send(wire::UnregisterBrokerRequest{.broker_id = older_broker}, 0);
  wire::BrokerRegistrationRequest request;
  request.broker_id = older_broker;
  request.cluster_id = Node::cluster_id;
  request.incarnation_id = random_.uuid();
  request.log_dirs = {random_.uuid()};
  const int16_t highest = random_.chance(0.5) ? 25 : 33;
  for (const auto& [name, range] : image::supported_features(false))
    request.features.push_back(
        {.name = name, .min_supported_version = range.min, .max_supported_version = std::min(range.max, highest)});
  send(request, 4);
}

void LevelOperator::change_software() {
  Node& node = *world_.nodes[random_.below(world_.nodes.size())];
  if (!node.running() || node.ending()) return;
  node.kill();
  node.set_unstable_versions(!node.setup().unstable_versions);
  world_.start_node(node);
}

std::string LevelOperator::unfinished_files() const {
  const Levels& levels = world_.levels;
  if (levels.last_change() < 0) return "";
  // A snapshot that found no room is written with the next records, and an idle cluster may have none.
  const bool was_short_of_space = world_.plan.has(Trouble::full_disk) || world_.plan.has(Trouble::scarce_disk);
  for (const auto& node : world_.nodes) {
    const auto snapshots = log::list_snapshots(node->disk(), Node::folder).value();
    if (!was_short_of_space && (snapshots.empty() || snapshots.back().end_offset <= levels.last_change()))
      return fmt::format("node {} has no snapshot after the change at offset {}", node->id(), levels.last_change());
    const auto entries = node->disk().list(Node::folder).value();
    for (const auto& entry : entries) {
      const bool is_replayed = entry.name.ends_with(".log") || entry.name.ends_with(".checkpoint");
      if (is_replayed && std::stoll(entry.name) <= levels.last_downgrade())
        return fmt::format("node {} has {} after the downgrade at offset {}", node->id(), entry.name,
                           levels.last_downgrade());
    }
  }
  return "";
}

}  // namespace castellan::sim
