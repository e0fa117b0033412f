// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/take_over.h"

#include "broker/tier/metadata_position.h"
#include "remote/objects/survey/take_over.h"
#include "tools/doctor/checks.h"
#include "tools/doctor/remote_catalog.h"
#include "tools/restore/stopped_node.h"
#include "tools/restore/topic_choice.h"

namespace castellan::cli::restore {

namespace {

// It connects only to this broker at first. In a cluster from a backup, the others' addresses may be the original's.
Result<std::vector<catalog::SegmentPtr>> read_own_catalog(doctor::Subject node) {
  constexpr std::chrono::seconds timeout{30};
  doctor::Report ignored;
  apply_dynamic_listeners(node, ignored);
  check_security(node, ignored);
  const image::BrokerRegistration* broker = node.stored.image.cluster.broker(node.config.node_id);
  const image::Endpoint* endpoint = broker ? broker->endpoint(node.config.inter_broker_listener_name) : nullptr;
  if (!endpoint || !node.to_brokers)
    return fail(ErrorCode::INVALID_CONFIG, "this broker is not registered, or its security settings do not load");
  client::admin::Admin admin({.bootstrap = {{endpoint->host, endpoint->port}},
                              .client_id = "castellan-restore",
                              .timeout = timeout,
                              .one_attempt = timeout,
                              .make_transport = *node.to_brokers});
  doctor::RemoteCatalog remote(admin);
  if (const auto read = remote.catch_up(); !read)
    return fail(read.error(), "{}", admin.trouble().empty() ? read.error().message : admin.trouble());
  return remote.segments();
}

// What the bucket has at one moment, compared with this cluster.
struct Comparison {
  objects::BucketIndex index;
  std::set<TopicId> former_owners;
  Result<std::vector<objects::MissedUploads>> missed;
};

Result<Comparison> compare_with_bucket(const objects::Bucket& bucket, const doctor::Subject& node, TopicId own,
                                       const TopicChoice& choice) {
  Comparison result;
  TRY(result.index, objects::index_bucket(bucket));
  const auto known = read_own_catalog(node);
  // An owner would delete the segments of a topic that only the catalog still has.
  std::set<TopicId> topics;
  for (const auto& [id, topic] : node.stored.image.topics.by_id) topics.insert(id);
  for (const auto& segment : known.value_or(std::vector<catalog::SegmentPtr>()))
    topics.insert(segment->partition.topic);
  TRY(result.former_owners, objects::find_former_owners(result.index, topics, own));
  // The former owner may have created topics since. One that writes no descriptions has the zero id.
  std::set<TopicId> authors = result.former_owners;
  if (std::ranges::none_of(topics, [&](TopicId id) { return result.index.descriptions.contains(id); }))
    authors.emplace();
  const auto is_wanted = [&](const std::string& name, const TopicIdPartition& id) {
    return topics.contains(id.topic) ||
           (choice.includes(name, id.topic) && authors.contains(result.index.owner_of(id.topic)));
  };
  if (known) result.missed = objects::find_missed_uploads(bucket, result.index, *known, is_wanted);
  else result.missed = unexpected(known.error().with_context(catalog::metadata_topic));
  return result;
}

void print_owners(const Comparison& seen, const std::string& prefix, std::ostream& out) {
  bool has_object = false;
  for (const auto& [id, owner] : seen.index.owners) {
    if (!seen.former_owners.contains(id)) continue;
    has_object = true;
    if (!owner.successor.value.is_zero() || seen.index.take_overs.contains(owner.lineage)) continue;
    out << fmt::format("The owner is {}. A running owner writes that object only every ten minutes.\n",
                       describe_owner(seen.index, id));
  }
  if (!has_object)
    out << fmt::format("No owner is recorded under rsm.config.key.prefix={}. Check the bucket and the prefix.\n",
                       prefix);
  out << "After the take-over, this cluster's retention and topic deletions remove objects, also those that another "
         "cluster needs.\nBrokers of Apache Kafka and of Castellan before 1.2.0 may not notice a take-over, and must "
         "be stopped.\n";
}

Result<void> check_nothing_is_missed(const Comparison& seen, std::ostream& out) {
  if (!seen.missed) {
    return fail(seen.missed.error(),
                "the bucket cannot be compared with this cluster: {}. Check that this broker and the leaders of that "
                "topic are running. --discard-uploads takes over without the comparison",
                seen.missed.error().message);
  }
  for (const objects::MissedUploads& one : *seen.missed) {
    out << fmt::format("{}: this cluster lacks the uploaded offsets {} to {}\n", one.partition.text(), one.start_offset,
                       one.end_offset - 1);
  }
  if (seen.missed->empty()) return {};
  return fail(ErrorCode::INVALID_REQUEST,
              "the bucket has uploads of {} partition(s) that this cluster lacks. To get them, stop the old cluster, "
              "and restore again on newly formatted nodes. If you have left topics out, repeat --topic or "
              "--exclude-topics here. To give those records up, add --discard-uploads",
              seen.missed->size());
}

}  // namespace

Result<void> take_over_bucket(const Parsed& parsed, Environment& environment) {
  TRY(const auto node, FormattedNode::open(*parsed.find("config"), environment));
  TRY(const auto settings, node.open_bucket(environment));
  const objects::Bucket bucket{*settings->store, settings->objects};
  doctor::Subject subject{environment, node.config_file, node.server};
  subject.stored = doctor::read_stored_metadata(environment.files, node.server.metadata_log_dir);
  const doctor::StoredMetadata& stored = subject.stored;
  if (!stored.unreadable.empty()) return fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", stored.unreadable);
  const image::Topic* catalog_topic = stored.image.topics.by_name(catalog::metadata_topic);
  if (!catalog_topic) {
    return fail(ErrorCode::INVALID_REQUEST, "the metadata in {} has no topic {}; start the cluster first",
                node.metadata_folder(), catalog::metadata_topic);
  }
  const TopicId own = catalog_topic->id;
  objects::Owner owner{.cluster_id = node.cluster_id,
                       .lineage = random_uuid(environment.entropy),
                       .written_ms = environment.clock.wall().milliseconds,
                       .checks_take_over = true};
  TRY(owner.position,
      tier::metadata_position_at(environment.files, node.metadata_folder(), stored.image.last_offset.value));
  const TopicChoice choice(parsed);
  TRY(const Comparison seen, compare_with_bucket(bucket, subject, own, choice));
  environment.out << fmt::format("This is the cluster {} with the owner id {}.\n", node.cluster_id, own);
  print_owners(seen, bucket.settings.key_prefix, environment.out);
  const bool discards = parsed.has("discard-uploads");
  if (auto complete = check_nothing_is_missed(seen, environment.out); !complete && !discards) return complete;
  if (!parsed.has("yes")) return {};
  TRY_VOID(objects::end_former_owners(bucket, seen.index, seen.former_owners, own));
  // A running owner may have uploaded since the first listing.
  if (!discards) {
    const auto again = compare_with_bucket(bucket, subject, own, choice);
    const auto complete = again ? check_nothing_is_missed(*again, environment.out) : unexpected(again.error());
    if (!complete) return fail(complete.error(), "{}. No cluster owns the bucket now", complete.error().message);
  }
  return objects::begin_owner(bucket, own, owner);
}

}  // namespace castellan::cli::restore
