// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/placement.h"

#include <map>

#include "common/base/check.h"

namespace castellan::balance {

Placement::Placement(const Model& model, const Settings& settings)
    : model_(model),
      settings_(settings),
      brokers_(model.brokers.size()),
      replicas_(model.partitions.size()),
      topics_(model.topics.size()),
      rules_(model.partitions.size()) {
  for (uint32_t broker = 0; broker < brokers_.size(); ++broker) {
    brokers_[broker].disk_limit = model.brokers[broker].disk_limit(settings);
    if (model.brokers[broker].accepts_replicas()) receivers_.push_back(broker);
  }
  number_racks();
  for (uint32_t partition = 0; partition < replicas_.size(); ++partition) {
    replicas_[partition].reserve(model.partitions[partition].replicas.size());
    for (const int32_t id : model.partitions[partition].replicas) {
      const uint32_t broker = replicas_[partition].emplace_back(model.find_broker(id));
      CHECK(broker < brokers_.size(), "the model lacks broker {}", id);
      count(partition, broker, 1);
    }
  }
}

void Placement::number_racks() {
  std::map<std::string_view, uint32_t> numbers;
  const auto number = [&](uint32_t broker) {
    brokers_[broker].rack = numbers.try_emplace(model_.brokers[broker].rack, numbers.size()).first->second;
  };
  std::ranges::for_each(receivers_, number);
  racks_ = static_cast<uint32_t>(numbers.size());
  for (uint32_t broker = 0; broker < brokers_.size(); ++broker) number(broker);
}

bool Placement::holds(uint32_t partition, uint32_t broker) const {
  return std::ranges::contains(replicas_[partition], broker);
}

bool Placement::can_take(uint32_t partition, uint32_t broker) const {
  const int64_t bytes = model_.partitions[partition].bytes;
  const auto avoided = model_.avoided.find(partition);
  return has_room(broker, bytes) && bytes <= model_.brokers[broker].largest_new_replica &&
         !stops_writes_if_copied(partition) &&
         (avoided == model_.avoided.end() || !contains(avoided->second, model_.brokers[broker].id));
}

bool Placement::stops_writes_if_copied(uint32_t partition) const {
  const Partition& one = model_.partitions[partition];
  const auto counts_new = [this](int32_t id) { return model_.brokers[model_.find_broker(id)].counts_new_replicas; };
  return std::ssize(one.replicas) < model_.topics[one.topic].min_isr && one.leader >= 0 &&
         one.isr.size() >= one.replicas.size() && std::ranges::any_of(one.replicas, counts_new);
}

bool Placement::has_leaving_replica(uint32_t partition) const {
  return std::ranges::any_of(replicas_[partition], [this](uint32_t one) { return model_.brokers[one].is_leaving(); });
}

// The controller refuses a reassignment that names a cordoned broker, even one that has the replica already.
bool Placement::is_movable(uint32_t partition) const {
  const Partition& one = model_.partitions[partition];
  // The leader's files are not confirmed, so any other replica may have the only copy.
  if (one.isr.empty() && one.replicas.size() > 1) return false;
  return !one.moving && one.leader >= 0 && !model_.topics[one.topic].excluded && !has_leaving_replica(partition);
}

bool Placement::is_movable_and_in_sync(uint32_t partition) const {
  const Partition& one = model_.partitions[partition];
  return is_movable(partition) && one.isr.size() >= one.replicas.size();
}

int Placement::in_rack_of(uint32_t partition, uint32_t broker) const {
  int found = 0;
  for (const uint32_t other : replicas_[partition]) found += rack_of(other) == rack_of(broker) ? 1 : 0;
  return found;
}

bool Placement::lacks_racks(uint32_t partition) const {
  const std::vector<uint32_t>& all = replicas_[partition];
  size_t racks = 0;
  for (auto at = all.begin(); at != all.end(); ++at)
    racks += std::none_of(all.begin(), at, [&](uint32_t other) { return rack_of(other) == rack_of(*at); }) ? 1 : 0;
  return racks < std::min<size_t>(all.size(), racks_);
}

bool Placement::keeps_racks(uint32_t partition, uint32_t from, uint32_t to) const {
  return rack_of(from) == rack_of(to) || in_rack_of(partition, to) < in_rack_of(partition, from);
}

int32_t Placement::topic_replicas(uint32_t partition, uint32_t broker) const {
  const std::vector<TopicCount>& counts = topics_[model_.partitions[partition].topic];
  const auto found = std::ranges::lower_bound(counts, broker, {}, &TopicCount::broker);
  return found != counts.end() && found->broker == broker ? found->replicas : 0;
}

void Placement::count(uint32_t partition, uint32_t broker, int sign) {
  brokers_[broker].bytes += sign * model_.partitions[partition].bytes;
  brokers_[broker].replicas += sign;
  std::vector<TopicCount>& counts = topics_[model_.partitions[partition].topic];
  auto found = std::ranges::lower_bound(counts, broker, {}, &TopicCount::broker);
  if (found == counts.end() || found->broker != broker) found = counts.insert(found, {broker, 0});
  found->replicas += sign;
}

void Placement::note_change(uint32_t partition, Rule rule) {
  rules_[partition] = std::min(rules_[partition].value_or(rule), rule);
  ++changes_;
}

void Placement::add(uint32_t partition, uint32_t broker, Rule rule) {
  replicas_[partition].push_back(broker);
  count(partition, broker, 1);
  note_change(partition, rule);
}

void Placement::remove(uint32_t partition, uint32_t broker, Rule rule) {
  std::erase(replicas_[partition], broker);
  count(partition, broker, -1);
  note_change(partition, rule);
}

void Placement::replace(uint32_t partition, uint32_t from, uint32_t to, Rule rule) {
  std::ranges::replace(replicas_[partition], from, to);
  count(partition, from, -1);
  count(partition, to, 1);
  note_change(partition, rule);
}

void Placement::prefer(uint32_t partition, uint32_t broker) {
  std::vector<uint32_t>& all = replicas_[partition];
  std::iter_swap(all.begin(), std::ranges::find(all, broker));
  note_change(partition, Rule::leaders);
}

std::vector<Move> Placement::moves() const {
  std::vector<Move> moves;
  for (uint32_t partition = 0; partition < replicas_.size(); ++partition) {
    const std::optional<Rule> rule = rules_[partition];
    if (!rule) continue;
    Move move{.partition = partition, .rule = *rule};
    for (const uint32_t broker : replicas_[partition]) move.replicas.push_back(model_.brokers[broker].id);
    if (move.replicas != model_.partitions[partition].replicas) moves.push_back(std::move(move));
  }
  std::ranges::stable_sort(moves, {}, [this](const Move& move) {
    return std::pair(move.rule, model_.partitions[move.partition].isr.size());
  });
  return moves;
}

}  // namespace castellan::balance
