// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/restore/restore.h"

#include <ostream>

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "common/config/stored_value.h"
#include "remote/catalog/events.h"
#include "tools/arguments/parsed.h"
#include "tools/input_file.h"
#include "tools/restore/folders.h"
#include "tools/restore/plan.h"
#include "tools/restore/selection.h"
#include "tools/restore/stopped_node.h"
#include "tools/restore/take_over.h"
#include "tools/restore/topic_choice.h"

namespace castellan::cli {
namespace restore {
namespace {

// The lost cluster has also given out ids that no snapshot shows. Their producers may still be running.
constexpr int64_t skipped_producer_ids = 1'000'000'000;

std::unexpected<Error> only_listed() {
  return fail(ErrorCode::INVALID_REQUEST, "nothing was written; run again with --yes");
}

Result<std::vector<int32_t>> parse_broker_ids(std::string_view list) {
  std::vector<int32_t> ids;
  for (const std::string_view word : words::split(list, ',')) {
    const auto id = parse_number<int32_t>(trimmed(word));
    if (!id) return fail(ErrorCode::INVALID_REQUEST, "--broker-list {} is no list of node ids, such as 1,2,3", list);
    ids.push_back(*id);
  }
  return ids;
}

Result<objects::BucketSurvey> survey_topics(const Parsed& parsed, const tier::Settings& settings,
                                            Environment& environment, const std::set<int32_t>& only_partitions = {}) {
  constexpr std::chrono::seconds progress_interval{2};
  const objects::Bucket bucket{*settings.store, settings.objects};
  const TopicChoice choice(parsed);
  TRY(const auto index, objects::index_bucket(bucket));
  TRY_VOID(choice.check_exclusions(index));
  std::optional<std::set<TopicId>> owners;
  if (parsed.command == "cluster") {
    TRY(owners, choice.choose_owners(index, parsed.values("owner"), environment.out));
  }
  const auto is_wanted = [&](const std::string& name, const TopicIdPartition& id) {
    return choice.includes(name, id.topic) && (!owners || owners->contains(index.owner_of(id.topic))) &&
           (only_partitions.empty() || only_partitions.contains(id.index));
  };
  MonotonicTime shown_at = environment.clock.monotonic();
  return objects::survey_bucket(bucket, index, is_wanted, [&](size_t done, size_t total) {
    if (environment.clock.monotonic() - shown_at < progress_interval) return;
    shown_at = environment.clock.monotonic();
    environment.out << fmt::format("Read {} of {} partitions.\n", done, total) << std::flush;
  });
}

Result<void> check_topic_setting(const std::string& name, const std::string& text) {
  const config::Key* key = config::find_key(config::Scope::topic, name);
  if (!key) return fail(ErrorCode::INVALID_CONFIG, "the setting {} is unknown", name);
  TRY_VOID(config::parse_stored_value(*key, text));
  return {};
}

std::map<std::string, std::string> restored_settings(const objects::FoundTopic& topic) {
  std::map<std::string, std::string> configs{{"cleanup.policy", "delete"},
                                             {"remote.storage.enable", "true"},
                                             {"retention.bytes", "-1"},
                                             {"retention.ms", "-1"}};
  if (topic.description) configs = topic.description->configs;
  // The lost cluster has ignored these too.
  std::erase_if(configs, [](const auto& setting) { return !check_topic_setting(setting.first, setting.second); });
  // An unclean election would not wait for the restored replica.
  configs["unclean.leader.election.enable"] = "false";
  return configs;
}

void add_found_topics(const objects::BucketSurvey& survey, Plan& plan, std::ostream& out) {
  for (const objects::FoundTopic& topic : survey.topics) {
    plan.topics.push_back(
        {topic.name, topic.id, found_partition_count(topic), topic.highest_epoch + 1, restored_settings(topic)});
    out << fmt::format("Topic {} gets {} partition(s) and", topic.name, plan.topics.back().partitions);
    for (const auto& [key, value] : plan.topics.back().configs)
      out << " " << words::printable(fmt::format("{}={}", key, value), 200);
    out << (topic.description ? "\n" : ". The bucket does not record its partition count and settings\n");
    for (const auto& [index, histories] : topic.partitions) {
      const log::ProducerStates producers = producers_of(selected_history(topic, index));
      for (const auto& [id, state] : producers.all()) {
        // A client can make up any id. The controller never reaches one that is so high.
        if (id < INT64_MAX / 2) plan.next_producer_id = std::max(plan.next_producer_id, id + skipped_producer_ids);
      }
    }
  }
}

Plan::Topic catalog_topic(tier::MetadataTopicSettings settings, const Plan& plan, io::Entropy& entropy) {
  settings.min_isr = std::min(settings.min_isr, static_cast<int32_t>(plan.brokers.size()));
  return {std::string(catalog::metadata_topic), objects::restored_owner_id(random_uuid(entropy)), settings.partitions,
          0, tier::metadata_topic_configs(settings)};
}

// The plan has the survey's topics in their order, and then __remote_log_metadata.
Result<void> write_cluster_folders(const objects::BucketSurvey& survey, const Plan& plan, Folders& folders) {
  const Plan::Topic& metadata = plan.topics.back();
  std::vector<std::vector<const catalog::RemoteSegment*>> segments(metadata.partitions);
  for (size_t i = 0; i < survey.topics.size(); ++i) {
    const Plan::Topic& topic = plan.topics[i];
    for (int32_t index = 0; index < topic.partitions; ++index) {
      const objects::FoundPartition& found = selected_history(survey.topics[i], index);
      TRY_VOID(folders.add_tiered({topic.name, index}, topic.id, found.prefix, topic.leader_epoch));
      for (const catalog::RemoteSegment& segment : found.segments)
        segments[catalog::metadata_partition(segment.partition, metadata.partitions)].push_back(&segment);
    }
  }
  for (int32_t index = 0; index < metadata.partitions; ++index)
    TRY_VOID(folders.add_catalog(index, metadata.id, segments[index]));
  return {};
}

Result<std::string> restore_cluster(const Parsed& parsed, const StoppedNode& node, Environment& environment) {
  Plan plan{.cluster_id = node.cluster_id,
            .restored_broker = node.server.node_id.value,
            .next_producer_id = skipped_producer_ids};
  TRY(plan.brokers, parse_broker_ids(*parsed.find("broker-list")));
  TRY_VOID(check_plan(plan));
  TRY(const auto bucket, node.open_bucket(environment));
  TRY_VOID(node.check_never_started(environment.files));
  TRY(auto folders, Folders::open(node.server, environment));
  if (const auto path = folders.existing())
    return fail(ErrorCode::INVALID_REQUEST, "{} exists; a cluster is restored on newly formatted nodes", *path);

  TRY(auto survey, survey_topics(parsed, *bucket, environment));
  TRY_VOID(print_and_select(survey, parsed.values("history"), environment.out));
  for (const std::string& given : parsed.values("topic")) {
    if (std::ranges::none_of(survey.topics, [&](const auto& one) { return names_topic(given, one.name, one.id); }))
      return fail(ErrorCode::INVALID_REQUEST, "the bucket has no usable segment of topic {}", given);
  }
  if (survey.topics.empty()) {
    return fail(ErrorCode::INVALID_REQUEST, "the bucket has no usable segment under rsm.config.key.prefix={}",
                bucket->objects.key_prefix);
  }
  add_found_topics(survey, plan, environment.out);
  plan.topics.push_back(catalog_topic(bucket->metadata, plan, environment.entropy));
  TRY_VOID(check_plan(plan));
  if (!parsed.has("yes")) return only_listed();

  const std::string output = *parsed.find("output");
  TRY_VOID(write_cluster_folders(survey, plan, folders));
  // A wrong path must fail while the command can still be repeated.
  TRY_VOID(environment.files.replace_file(output, {}));
  TRY_VOID(folders.commit());
  TRY_VOID(environment.files.replace_file(output, as_bytes(plan_text(plan))));
  return fmt::format(
      "Restored {} topic(s). Before you start any node, run `castellan restore controller` with {} on "
      "each controller.\nThe cluster only reads the bucket until you run `castellan restore take-over`.\n",
      survey.topics.size(), output);
}

// A controller applies bootstrap records without a check, and an operator may have edited the plan. Settings that
// contradict each other are accepted, because the lost cluster may have run with them.
Result<void> check_topic_settings(const Plan& plan) {
  for (const Plan::Topic& topic : plan.topics) {
    for (const auto& [name, text] : topic.configs) {
      if (const auto valid = check_topic_setting(name, text); !valid)
        return fail(valid.error(), "topic {}: {}", topic.name, valid.error().message);
    }
  }
  return {};
}

Result<std::string> restore_controller(const Parsed& parsed, const StoppedNode& node, Environment& environment) {
  if (parsed.positionals.size() != 1) return fail(ErrorCode::INVALID_REQUEST, "name exactly one plan");
  if (!node.server.is_controller)
    return fail(ErrorCode::INVALID_CONFIG, "{} is not the file of a controller", node.config_file);
  const std::string& path = parsed.positionals.front();
  TRY(const std::string text, read_input(path, environment.files));
  const auto plan = parse_plan(text);
  if (!plan) return fail(plan.error(), "{} is not a plan from `restore cluster`: {}", path, plan.error().message);
  if (plan->cluster_id != node.cluster_id) {
    return fail(ErrorCode::INCONSISTENT_CLUSTER_ID, "{} is for the cluster {}, but this node is formatted for {}", path,
                plan->cluster_id, node.cluster_id);
  }
  if (const auto valid = check_topic_settings(*plan); !valid) return unexpected(valid.error().with_context(path));
  TRY_VOID(node.check_never_started(environment.files));
  TRY_VOID(add_to_bootstrap_snapshot(*plan, node.metadata_folder(), environment));
  return fmt::format("Controller {} has the restored topics.\n", node.server.node_id);
}

// It writes no marker. A lost replica might return, and have other records with the same offset and epoch.
Result<std::string> restore_replica(const Parsed& parsed, const StoppedNode& node, Environment& environment) {
  const std::string given = *parsed.find("topic");
  std::set<int32_t> indexes;
  for (const std::string& word : parsed.values("partition")) indexes.insert(parse_number<int32_t>(word).value_or(-1));
  TRY(const auto bucket, node.open_bucket(environment));
  TRY(auto folders, Folders::open(node.server, environment));
  TRY(auto survey, survey_topics(parsed, *bucket, environment, indexes));
  TRY_VOID(print_and_select(survey, parsed.values("history"), environment.out));
  for (const int32_t index : indexes) {
    if (survey.topics.size() != 1 || selected_history(survey.topics.front(), index).segments.empty())
      return fail(ErrorCode::INVALID_REQUEST, "the bucket has no usable segment of partition {} of {}", index, given);
    // The cluster's catalog has the later history, and the next leader would continue that one.
    if (selected_history(survey.topics.front(), index).is_abandoned)
      return fail(ErrorCode::INVALID_REQUEST, "partition {}: an abandoned history needs `restore cluster`", index);
    if (const auto path = folders.existing(log::TopicPartition{survey.topics.front().name, index}))
      return fail(ErrorCode::INVALID_REQUEST, "{} exists; move it out of the log directory if it is of no use", *path);
  }
  if (!parsed.has("yes")) return only_listed();
  const objects::FoundTopic& topic = survey.topics.front();
  for (const int32_t index : indexes)
    TRY_VOID(folders.add_tiered({topic.name, index}, topic.id, selected_history(topic, index).prefix, std::nullopt));
  TRY_VOID(folders.commit());
  return fmt::format("Restored {} partition(s) of {} on broker {}.\n", indexes.size(), topic.name, node.server.node_id);
}

Result<std::string> run_restore_command(const Parsed& parsed, Environment& environment) {
  if (parsed.command == "take-over") {
    TRY_VOID(take_over_bucket(parsed, environment));
    if (!parsed.has("yes")) return only_listed();
    return "This cluster owns the bucket now. Its brokers notice that within remote.log.manager.task.interval.ms.\n";
  }
  TRY(const auto node, StoppedNode::lock(*parsed.find("config"), environment));
  if (parsed.command == "cluster") return restore_cluster(parsed, node, environment);
  if (parsed.command == "controller") return restore_controller(parsed, node, environment);
  return restore_replica(parsed, node, environment);
}

}  // namespace
}  // namespace restore

ToolSpec restore_spec() {
  const Option config = {.name = "--config",
                         .value = "CONFIG",
                         .required = true,
                         .help = "The configuration file of this node. The node must be stopped."};
  const Option yes = {.name = "--yes", .help = "Writes the partitions. Without this option they are only listed."};
  const Option excluded = {.name = "--exclude-topics",
                           .value = "EXCLUDE_TOPICS",
                           .repeated = true,
                           .help = "Excludes these topics, separated by commas: NAME, or NAME-ID as in the bucket."};
  const Option history = {
      .name = "--history",
      .value = "HISTORY",
      .repeated = true,
      .help = "Chooses among a partition's histories: TOPIC-PARTITION:NUMBER as listed, or newest."};
  return {.program = "castellan restore",
          .purpose = "Restores tiered topics from their bucket. Only take-over writes to the bucket.",
          .commands =
              {{"cluster",
                "Writes the topics on one broker of a newly formatted cluster, and a plan for the controllers.",
                {config,
                 {.name = "--broker-list",
                  .value = "BROKER_LIST",
                  .required = true,
                  .help = "The ids of the brokers that get a replica of each partition."},
                 {.name = "--output", .value = "OUTPUT", .required = true, .help = "The file to write the plan to."},
                 {.name = "--topic",
                  .value = "TOPIC",
                  .repeated = true,
                  .help = "Restores only this topic: NAME, or NAME-ID as in the bucket."},
                 {.name = "--owner",
                  .value = "OWNER",
                  .repeated = true,
                  .help = "Chooses among clusters that share the prefix: an owner id as listed, or none."},
                 excluded,
                 history,
                 yes}},
               {"controller",
                "Adds the topics of a plan to a newly formatted controller.",
                {config},
                "PLAN",
                "The file that `restore cluster` has written."},
               {"replica",
                "Writes partitions of an existing topic on one of their brokers, after all their replicas were lost.",
                {config,
                 {.name = "--topic",
                  .value = "TOPIC",
                  .required = true,
                  .help = "The topic: NAME, or NAME-ID as in the bucket."},
                 {.name = "--partition",
                  .value = "PARTITION",
                  .type = Option::Type::int32,
                  .required = true,
                  .several = true,
                  .help = "The numbers of the partitions."},
                 excluded,
                 history,
                 yes}},
               {"take-over",
                "Lets a restored cluster upload and delete. The former owner of the bucket then only reads.",
                {{.name = "--config",
                  .value = "CONFIG",
                  .required = true,
                  .help = "The configuration file of a running broker on this machine."},
                 {.name = "--topic",
                  .value = "TOPIC",
                  .repeated = true,
                  .help = "Repeats this option of `restore cluster`."},
                 {.name = "--exclude-topics",
                  .value = "EXCLUDE_TOPICS",
                  .repeated = true,
                  .help = "Repeats this option of `restore cluster`."},
                 {.name = "--discard-uploads",
                  .help = "Takes over although this cluster lacks uploaded records. New records get their offsets."},
                 {.name = "--yes", .help = "Takes the bucket over. Without this option the owner is only shown."}}}},
          .native = {
              .examples = {
                  {"List the partitions that the bucket can restore",
                   "castellan restore cluster --config server.properties --broker-list 1,2,3 --output restore.json"}}}};
}

int run_restore(Parsed& parsed, Environment& environment) {
  const auto text = restore::run_restore_command(parsed, environment);
  if (!text) return end_with(1, fmt::format("castellan restore: {}\n", text.error().message), environment);
  return end_with(0, *text, environment);
}

}  // namespace castellan::cli
