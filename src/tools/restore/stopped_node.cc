// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/stopped_node.h"

#include <ostream>

#include "auth/java_compat/providers.h"
#include "log/directory/directory.h"
#include "log/metadata_snapshot.h"
#include "metadata/controller/topics.h"
#include "server/node/remote_storage.h"
#include "tools/directory_spelling.h"
#include "tools/input_file.h"

namespace castellan::cli::restore {
namespace {

void print_found_partition(const std::string& name, const objects::FoundPartition& found, std::ostream& out) {
  if (found.segments.empty()) {
    out << fmt::format("{}: no usable segment\n", name);
    return;
  }
  out << fmt::format("{}: offsets {} to {} in {} segment(s)\n", name, found.prefix.log_start,
                     found.prefix.end_offset - 1, found.segments.size());
  for (const auto& gap : found.gaps)
    out << fmt::format("{}: offsets {} to {} are missing\n", name, gap.start_offset, gap.end_offset - 1);
  const log::ProducerStates producers = producers_of(found);
  for (const auto& [id, state] : producers.all()) {
    if (state.current_transaction_first_offset < 0) continue;
    out << fmt::format("{}: the transaction from offset {} has no outcome\n", name,
                       state.current_transaction_first_offset);
  }
}

}  // namespace

Result<StoppedNode> StoppedNode::open(const std::string& config_file, Environment& environment) {
  io::FileSystem& files = environment.files;
  TRY(auto properties, read_properties(config_file, files));
  // A controller needs no secret here.
  auto server = config::ServerConfig::parse(java_compat::resolve_providers_leniently(std::move(properties)));
  if (!server) return fail(server.error().code, "{}: {}", config_file, server.error().message);
  settle_directory_names(*server, files);
  StoppedNode node{.config_file = config_file, .server = std::move(*server)};
  for (const std::string& directory : node.server.all_directories()) {
    TRY(const auto meta, log::read_meta_properties(files, directory));
    if (!meta || !meta->cluster_id || meta->node_id != node.server.node_id.value) {
      return fail(ErrorCode::INVALID_CONFIG, "{} is not formatted for node {}; run kafka-storage.sh format first",
                  directory, node.server.node_id);
    }
    node.cluster_id = *meta->cluster_id;
    TRY(node.locks.emplace_back(), log::lock_directory(files, directory));
  }
  return node;
}

std::string StoppedNode::metadata_folder() const {
  return io::join(server.metadata_log_dir, fmt::format("{}-0", metadata_topic_name));
}

Result<void> StoppedNode::check_never_started(const io::FileSystem& files) const {
  const std::string folder = metadata_folder();
  if (!files.exists(folder)) return {};
  TRY(const auto entries, files.list(folder));
  for (const io::DirectoryEntry& entry : entries) {
    if (io::join(folder, entry.name).starts_with(log::snapshot_path(folder, log::bootstrap_snapshot))) continue;
    return fail(ErrorCode::INVALID_REQUEST,
                "node {} has run before, because {} has {}; a cluster is restored on newly "
                "formatted nodes",
                server.node_id, folder, entry.name);
  }
  return {};
}

Result<std::shared_ptr<tier::Settings>> StoppedNode::open_bucket(Environment& environment) const {
  std::vector<std::string> warnings;
  TRY(auto bucket, node::open_remote_storage(server, environment.files, warnings));
  if (!bucket) {
    return fail(ErrorCode::INVALID_CONFIG, "{} is not the file of a broker with remote.log.storage.system.enable=true",
                config_file);
  }
  for (const std::string& warning : warnings) environment.err << warning << "\n";
  return bucket;
}

Result<objects::BucketSurvey> survey_and_print(const tier::Settings& bucket, const objects::PartitionFilter& is_wanted,
                                               Environment& environment) {
  TRY(auto survey, objects::survey_bucket(*bucket.store, bucket.objects, is_wanted));
  for (const std::string& line : survey.left_out) environment.out << "Left out: " << line << "\n";
  const auto twin = std::ranges::adjacent_find(survey.topics, {}, &objects::FoundTopic::name);
  if (twin != survey.topics.end()) {
    return fail(ErrorCode::INVALID_REQUEST,
                "the bucket has two topics named {0}; choose --topic {0}-{1} or --topic {0}-{2}", twin->name, twin->id,
                std::next(twin)->id);
  }
  for (const objects::FoundTopic& topic : survey.topics) {
    TRY_VOID(controller::validate_topic_name(topic.name));
    for (const auto& [index, found] : topic.partitions)
      print_found_partition(TopicPartition{topic.name, index}.text(), found, environment.out);
  }
  return survey;
}

bool names_topic(std::string_view given, const std::string& name, TopicId id) {
  return given == name || given == fmt::format("{}-{}", name, id);
}

log::ProducerStates producers_of(const objects::FoundPartition& partition) {
  log::ProducerStates producers;
  // The survey has decoded each snapshot that is not empty.
  if (!producers.decode_snapshot(partition.prefix.producer_snapshot, 0, INT64_MAX)) producers.clear();
  return producers;
}

}  // namespace castellan::cli::restore
