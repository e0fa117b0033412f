// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/take_over.h"

#include "broker/tier/metadata_position.h"
#include "remote/objects/blocking_loop.h"
#include "tools/doctor/stored_metadata.h"
#include "tools/restore/selection.h"
#include "tools/restore/stopped_node.h"

namespace castellan::cli::restore {

namespace {

class OwnerObjects {
 public:
  explicit OwnerObjects(const tier::Settings& bucket) : client_(*bucket.store, bucket.objects, loop_, loop_) {}

  // The owners that have described this cluster's topics, and their successors. Other clusters may share the prefix.
  Result<std::map<TopicId, objects::Owner>> find(const image::Image& image, TopicId own) {
    std::set<TopicId> ids{own};
    for (const auto& entry : image.topics.by_id) {
      if (!image.configs.of_topic(entry.value.name).contains("remote.storage.enable")) continue;
      const auto read = [&](const auto& done) { client_.read_description(entry.value.id, done); };
      const auto description = loop_.wait<objects::TopicDescription>(read);
      if (description) ids.insert(description->owner);
      else TRY_VOID(unless_unreadable(description.error()));
    }
    std::map<TopicId, objects::Owner> owners;
    while (!ids.empty()) {
      const TopicId id = ids.extract(ids.begin()).value();
      if (id.value.is_zero() || owners.contains(id)) continue;
      const auto owner = loop_.wait<objects::Owner>([&](const auto& done) { client_.read_owner(id, done); });
      if (owner) ids.insert((owners[id] = *owner).successor);
      else TRY_VOID(unless_unreadable(owner.error()));
    }
    return owners;
  }

  Result<void> write(TopicId id, const objects::Owner& owner) {
    const std::string key = objects::owner_key(client_.prefix(), id);
    TRY_VOID(loop_.wait<void>([&](const auto& done) { client_.put(key, objects::encode_owner(owner), done); }));
    TRY(const auto stored, loop_.wait<objects::Owner>([&](const auto& done) { client_.read_owner(id, done); }));
    if (stored.successor == owner.successor && stored.lineage == owner.lineage) return {};
    return fail(ErrorCode::INVALID_REQUEST, "a running broker has replaced {}; run the command again", key);
  }

 private:
  static Result<void> unless_unreadable(const Error& error) {
    if (objects::may_be_absent(error) || objects::is_unusable(error)) return {};
    return unexpected(error);
  }

  objects::BlockingLoop loop_;
  objects::StoreClient client_;
};

void print_owners(const std::map<TopicId, objects::Owner>& owners, const std::string& prefix, std::ostream& out) {
  for (const auto& [id, owner] : owners) {
    if (!owner.successor.value.is_zero()) continue;
    out << fmt::format("The owner is the cluster {} with the owner id {}. It was last seen at {}.\n", owner.cluster_id,
                       id, utc_time_text(owner.written_ms));
  }
  if (owners.empty())
    out << fmt::format("No owner is recorded under rsm.config.key.prefix={}. Check the bucket and the prefix.\n",
                       prefix);
  out << "After the take-over, this cluster's retention and topic deletions remove objects, also those that another "
         "cluster needs.\nBrokers of Apache Kafka and of earlier releases do not notice a take-over, and must be "
         "stopped.\n";
}

}  // namespace

Result<void> take_over_bucket(const std::string& config_file, bool is_confirmed, Environment& environment) {
  TRY(const auto node, FormattedNode::open(config_file, environment));
  TRY(const auto bucket, node.open_bucket(environment));
  const auto stored = doctor::read_stored_metadata(environment.files, node.server.metadata_log_dir);
  if (!stored.unreadable.empty()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", stored.unreadable);
  const image::Topic* catalog_topic = stored.image.topics.by_name(catalog::metadata_topic);
  if (!catalog_topic) {
    return fail(ErrorCode::INVALID_REQUEST, "the metadata in {} has no topic {}; start the cluster first",
                node.metadata_folder(), catalog::metadata_topic);
  }
  const TopicId own = catalog_topic->id;
  objects::Owner successor{.cluster_id = node.cluster_id,
                           .lineage = random_uuid(environment.entropy),
                           .written_ms = environment.clock.wall().milliseconds};
  TRY(successor.position,
      tier::metadata_position_at(environment.files, node.metadata_folder(), stored.image.last_offset.value));
  OwnerObjects store(*bucket);
  TRY(auto owners, store.find(stored.image, own));
  environment.out << fmt::format("This is the cluster {} with the owner id {}.\n", node.cluster_id, own);
  print_owners(owners, bucket->objects.key_prefix, environment.out);
  if (!is_confirmed) return {};
  // An interruption leaves no owner rather than two.
  for (auto& [id, owner] : owners) {
    if (id == own || !owner.successor.value.is_zero()) continue;
    owner.successor = own;
    TRY_VOID(store.write(id, owner));
  }
  return store.write(own, successor);
}

}  // namespace castellan::cli::restore
