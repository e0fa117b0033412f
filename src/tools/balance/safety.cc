// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/safety.h"

#include <filesystem>

#include "client/admin/nodes.h"
#include "common/config/table.h"
#include "tools/balance/cordons.h"

namespace castellan::cli::balancer {

namespace {

constexpr std::string_view metadata_log_folder = "__cluster_metadata-0";

void add_objection(Names& lines, const Names& subjects, std::string_view text) {
  if (!subjects.empty()) lines.push_back(fmt::format("{}: {}", balance::first_names(subjects), text));
}

Result<Voters> voters_of(Session& session) {
  return session.is_offline() ? Voters() : needing("DESCRIBE on the cluster", describe_voters(session.admin()));
}

// The controller elects the first replica that is in sync, whatever the state of its disk.
bool would_be_elected(int32_t id, const Survey& survey, const balance::Partition& partition, const Ids& isr) {
  const Ids replicas = survey.present_replicas(partition);
  const auto first = std::ranges::find_first_of(replicas, isr);
  return !balance::contains(isr, partition.leader) && first != replicas.end() && *first == id;
}

void add_unavailable_partitions(Session& session, const Survey& survey, Names& lines) {
  // A broker that has crashed stays in the ISR until its session expires. The survey has found it silent.
  Ids absent = session.brokers;
  for (const balance::Broker& broker : survey.model.brokers) {
    if (broker.fenced) absent.push_back(broker.id);
  }
  Names below_minimum;
  Names without_spare;
  Names excluded;
  std::map<int32_t, Names> unwritable;
  for (const balance::Partition& partition : survey.model.partitions) {
    // A stop takes nothing from a partition whose unconfirmed replicas are all offline.
    const Ids isr = partition.leader < 0 ? partition.isr : survey.controllers_isr(partition);
    if (!balance::has_any(isr, session.brokers)) continue;
    const balance::Topic& topic = survey.model.topics[partition.topic];
    const auto replicas = std::ssize(survey.present_replicas(partition));
    const auto needed = std::max<int64_t>(std::min<int64_t>(topic.min_isr, replicas), 1);
    const Ids remaining = balance::without(partition.isr, absent);
    const Ids electable = balance::without(isr, absent);
    Ids failing = electable;
    std::erase_if(failing, [&](int32_t id) { return session.is_offline() || survey.can_write(partition, id); });
    if (std::ssize(electable) - std::ssize(failing) >= needed) {
      std::erase_if(failing, [&](int32_t id) { return !would_be_elected(id, survey, partition, electable); });
      if (failing.empty()) continue;
    }
    const std::string name = survey.model.name_of(partition);
    if (topic.excluded) excluded.push_back(name);
    else if (std::ssize(remaining) >= needed) unwritable[failing.front()].push_back(name);
    else (replicas == needed ? without_spare : below_minimum).push_back(name);
  }
  add_objection(lines, below_minimum, "Fewer in-sync replicas than min.insync.replicas would remain.");
  add_objection(lines, without_spare,
                "The partition needs all of its replicas for min.insync.replicas. Raise its replication factor, or "
                "accept the outage with --exclude-topics.");
  for (const auto& [id, names] : unwritable)
    add_objection(
        lines, names,
        fmt::format("The partition needs its replica on broker {}, which is offline or has a full disk.", id));
  if (!excluded.empty())
    session.say_once(balance::first_names(excluded) + ": The excluded partition will not be fully available.");
}

// A move can end at any moment, also between this check and the stop. Its new replicas are then in sync.
void add_partitions_of_moves(const Session& session, const Survey& survey, Names& lines) {
  Names names;
  for (const balance::Partition& partition : survey.model.partitions) {
    const auto move = partition.moving ? survey.running.find(survey.key_of(partition)) : survey.running.end();
    const balance::Topic& topic = survey.model.topics[partition.topic];
    if (move == survey.running.end() || topic.excluded) continue;
    Ids isr = partition.replicas;
    std::erase_if(isr, [&](int32_t id) {
      return !balance::contains(move->second.adding, id) &&
             (!balance::contains(partition.isr, id) || survey.directory_of(partition, id) == nullptr);
    });
    const auto needed = std::clamp<int64_t>(topic.min_isr, 1, std::ssize(partition.replicas));
    if (balance::has_any(isr, session.brokers) && std::ssize(balance::without(isr, session.brokers)) < needed)
      names.push_back(survey.model.name_of(partition));
  }
  add_objection(lines, names,
                "A running reassignment can end at any moment, and too few in-sync replicas would then remain. Wait "
                "until it has ended, or cancel it.");
}

// The broker resolves a relative setting against its working directory, which the tool does not know.
bool may_lie_in(const std::string& setting, const std::string& directory) {
  std::string inner = std::filesystem::path(setting + "/").lexically_normal();
  const std::string outer = std::filesystem::path(directory + "/").lexically_normal();
  while (inner.starts_with("../")) inner.erase(0, 3);
  return inner.starts_with('/') ? inner.starts_with(outer) : outer.ends_with("/" + inner);
}

Result<LogDir> list_directory(Session& session, int32_t broker, const std::string& path) {
  TRY(const auto directories, describe_log_dirs(session.admin(), broker, Partitions(), path));
  TRY(const LogDir* directory, find_log_dir(directories, broker, path));
  if (directory->is_online) return *directory;
  return fail(refusal, "Broker {} cannot read {}. See doc/operations/runbooks/failed-disk.md.", broker, path);
}

}  // namespace

Result<Names> objections_to_stop(Session& session, const Survey& survey) {
  TRY(const Voters voters, voters_of(session));
  Ids voter_ids;
  for (const Voter& voter : voters) voter_ids.push_back(voter.id);
  TRY_VOID(check_brokers_exist(balance::without(session.brokers, voter_ids), survey.model));
  Names lines = survey.describe_hidden_topics();
  add_unavailable_partitions(session, survey, lines);
  add_partitions_of_moves(session, survey, lines);
  if (!balance::has_any(voter_ids, session.brokers)) return lines;
  TRY(const RemainingVoters quorum, count_remaining_voters(session.admin(), voters, session.brokers));
  if (!quorum.are_enough()) {
    lines.push_back(fmt::format("The quorum needs {} of its {} voters, but only {} that are caught up would remain.",
                                quorum.majority(), quorum.voters, quorum.remaining));
  }
  return lines;
}

Result<Names> objections_to_removal(Session& session) {
  TRY(const Voters voters, voters_of(session));
  Names lines;
  for (const Voter& voter : voters) {
    if (!balance::contains(session.brokers, voter.id)) continue;
    lines.push_back(fmt::format(
        "Node {} is a voter of the quorum. Run `kafka-metadata-quorum.sh remove-controller` first "
        "(doc/operations/controllers.md). To remove only its broker, run `castellan balance drain`, and then "
        "`kafka-cluster.sh unregister` when that role has stopped.",
        voter.id));
  }
  return lines;
}

Names objections_to_empty_brokers(const Session& session, const Survey& survey) {
  Names arriving;
  Names staying;
  for (const balance::Partition& partition : survey.model.partitions) {
    if (balance::has_any(survey.present_replicas(partition), session.brokers))
      staying.push_back(survey.model.name_of(partition));
  }
  for (const auto& [key, move] : survey.running) {
    if (balance::has_any(move.adding, session.brokers)) arriving.push_back(key.text());
  }
  Names lines = survey.describe_hidden_topics();
  add_objection(lines, staying, "A drained broker still has a replica.");
  add_objection(lines, arriving,
                "A reassignment adds a replica to a drained broker. It is not cancelled while too few old replicas are "
                "in sync. Start them and run the command again, or give it another target with "
                "kafka-reassign-partitions.sh --additional.");
  return lines;
}

Names objections_to_new_replicas(const Survey& survey, const NewReplicas& added) {
  Names names;
  for (const auto& [key, id] : added) {
    if (survey.unconfirmed.contains(key) && balance::contains(survey.unconfirmed.at(key), id))
      names.push_back(fmt::format("{} on broker {}", key.text(), id));
  }
  Names lines;
  add_objection(lines, names,
                "The new replica is offline, or missing from its disk. Check the log and the mounts of that broker, "
                "and drain it before you restart it.");
  return lines;
}

void warn_of_stray_folders(Session& session, const Survey& survey) {
  for (const auto& [id, directories] : survey.directories) {
    for (const LogDir& directory : directories) {
      if (!balance::contains(session.brokers, id) || !directory.details) continue;
      Names strays = directory.details->folders;
      std::erase_if(strays, [](const std::string& folder) { return !folder.ends_with("-stray"); });
      if (strays.empty()) continue;
      session.say_once(fmt::format(
          "Warning: {}: The stray folder in {} of broker {} may have records that no replica has. It is not moved.",
          balance::first_names(strays), directory.path, id));
    }
  }
}

Result<Names> objections_to_empty_directory(Session& session, int32_t broker, const std::string& path) {
  TRY(const LogDir listed, list_directory(session, broker, path));
  Names lines;
  if (listed.details) {
    Names live;
    Names strays;
    for (const std::string& folder : listed.details->folders) {
      if (folder != metadata_log_folder) (folder.ends_with("-stray") ? strays : live).push_back(folder);
    }
    add_objection(lines, live,
                  fmt::format("The folder is still in {}, and may have the only copy. The log of broker {} says why "
                              "the replica is offline or cannot move. Fix that, and run the command again.",
                              path, broker));
    add_objection(lines, strays,
                  fmt::format("The stray folder in {} may have records that no replica has. Move or delete it, and run "
                              "the command again.",
                              path));
    return lines;
  }
  // A broker that does not list its folders must show each of its replicas in another directory.
  TRY(const Survey survey, survey_cluster(session));
  Names unseen;
  for (const balance::Partition& partition : survey.model.partitions) {
    if (!balance::contains(survey.present_replicas(partition), broker)) continue;
    const LogDir* directory = survey.directory_of(partition, broker);
    if (directory == nullptr || directory->path == path) unseen.push_back(survey.model.name_of(partition));
  }
  lines = survey.describe_hidden_topics();
  add_objection(lines, unseen,
                fmt::format("Broker {} lists the replica in no other directory, so {} may have its only copy. The "
                            "broker's log has the reason.",
                            broker, path));
  return lines;
}

Result<Names> objections_for_metadata_log(Session& session, int32_t broker, const std::string& path) {
  TRY(const LogDir listed, list_directory(session, broker, path));
  TRY(config::ConfigMap settings, describe_all_settings(session.admin(), broker));
  std::string configured = settings["metadata.log.dir"];
  for (const char* key : {"log.dirs", "log.dir"}) {
    const Names paths = config::split_list(settings[key]);
    if (configured.empty() && !paths.empty()) configured = paths.front();
  }
  const bool has_folder = listed.details && std::ranges::contains(listed.details->folders, metadata_log_folder);
  if (!has_folder && !may_lie_in(configured, path)) {
    session.say(
        fmt::format("The metadata log of node {} is in {}. Keep the disk of that directory.", broker, configured));
    return Names();
  }
  if (!settings["process.roles"].contains("controller")) {
    session.say(
        fmt::format("{} has the broker's copy of the metadata log. Stop the broker before you remove the disk.", path));
    return Names();
  }
  return Names{
      fmt::format("{} holds the metadata log of controller {}, which a drain does not move. Before you remove the "
                  "disk, stop the node, and copy {} and meta.properties to the new disk (doc/operations/brokers.md).",
                  path, broker, metadata_log_folder)};
}

}  // namespace castellan::cli::balancer
