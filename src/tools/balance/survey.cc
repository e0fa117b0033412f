// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/balance/survey.h"

#include <thread>

#include "common/base/parse_number.h"
#include "metadata/balance/model_file.h"
#include "tools/admin/topic_filter.h"
#include "tools/balance/observer.h"
#include "tools/hidden_topics.h"
#include "tools/input_file.h"

namespace castellan::cli::balancer {

namespace {

constexpr std::chrono::seconds sample_interval{1};
constexpr const char* min_isr_key = "min.insync.replicas";
// A broker takes a disk with less room for full.
constexpr int64_t least_writable_bytes = 1 << 20;

struct Sample {
  std::chrono::steady_clock::time_point taken;
  std::vector<LogDir> directories;

  std::optional<int64_t> size_of(const Partition& partition) const {
    for (const LogDir& directory : directories) {
      if (const auto found = directory.replicas.find(partition); found != directory.replicas.end())
        return found->second;
    }
    return std::nullopt;
  }
};
using Samples = std::map<int32_t, Sample>;

Result<Sample> sample_of(Admin& admin, int32_t broker) {
  TRY(auto directories, describe_log_dirs(admin, broker));
  return Sample{std::chrono::steady_clock::now(), std::move(directories)};
}

Result<Sample> confirmed_sample_of(Admin& admin, int32_t broker) {
  TRY(Sample sample, sample_of(admin, broker));
  TRY(sample.directories, confirm_on_disk(admin, broker, std::move(sample.directories)));
  return sample;
}

// A broker that does not respond is left out. Its session will expire, or the next survey has it.
Result<Samples> sample_sizes(Session& session, Result<Sample> (*take)(Admin&, int32_t)) {
  TRY(const Ids brokers, running_brokers(session.admin()));
  Samples samples;
  for (const int32_t id : brokers) {
    auto sample = take(session.admin(), id);
    if (sample) samples[id] = std::move(*sample);
    else if (!is_no_response(sample.error())) return unexpected(sample.error());
    else session.say_once(fmt::format("{}. It counts as fenced.", sample.error().message));
  }
  return samples;
}

void set_disks(balance::Broker& broker, const std::vector<LogDir>& directories, int limit_percent) {
  broker.cordoned = !directories.empty() && std::ranges::all_of(directories, &LogDir::is_cordoned);
  running_broker_of(directories, {}).describe(broker, limit_percent);
}

// Only the leader's growth is the write rate. A follower that catches up grows faster.
void set_sizes(balance::Partition& partition, const Partition& key, const Samples& first, const Samples& second) {
  for (const Ids* brokers : {&partition.replicas, &partition.isr}) {
    for (const int32_t id : *brokers) {
      if (second.contains(id)) partition.bytes = std::max(partition.bytes, second.at(id).size_of(key).value_or(0));
    }
  }
  if (!first.contains(partition.leader) || !second.contains(partition.leader)) return;
  const Sample& before = first.at(partition.leader);
  const Sample& after = second.at(partition.leader);
  const int64_t size = after.size_of(key).value_or(0);
  const auto growth = static_cast<double>(std::max<int64_t>(size - before.size_of(key).value_or(size), 0));
  const std::chrono::duration<double> elapsed = after.taken - before.taken;
  partition.bytes_per_second = static_cast<int64_t>(growth / elapsed.count());
}

// Apache Kafka before 4.1 shows hidden topics only in its log directories.
Names hidden_topics(const Survey& survey, const Samples& first, const Samples& second) {
  const balance::Model& model = survey.model;
  std::set<std::string> hidden(survey.hidden_topics.begin(), survey.hidden_topics.end());
  for (const auto& [id, sample] : second) {
    for (const LogDir& directory : sample.directories) {
      for (const auto& [key, size] : directory.replicas) {
        const bool is_known = std::ranges::binary_search(model.topics, key.topic, {}, &balance::Topic::name);
        if (!is_known && first.contains(id) && first.at(id).size_of(key)) hidden.insert(key.topic);
      }
    }
  }
  return {hidden.begin(), hidden.end()};
}

Result<balance::Model> read_model(Session& session) {
  const std::string path = session.parsed.find("from").value_or("");
  // A million partitions take 200 MB, which is more than read_input allows for a regular file.
  constexpr uint64_t max_bytes = uint64_t{4} << 30;
  const bool is_pipe = is_stream(path);
  TRY(const std::string piped, is_pipe ? read_input(path, session.environment.files) : std::string());
  TRY(const Bytes stored, is_pipe ? Bytes() : session.environment.files.read_file(path, max_bytes));
  auto model = balance::parse_model(is_pipe ? piped : as_text(stored));
  if (model) return model;
  return fail(model.error(), "{} is no model of a cluster: {}", path, model.error().message);
}

// During a reassignment Metadata lists the old and the new replicas. One that ends between two requests is in the
// first list, so it is not taken for a partition with more replicas.
Result<void> ask_for_replicas(Admin& admin, Survey& survey) {
  TRY(Reassignments recent, running_reassignments(admin));
  const HiddenTopics hidden(admin);
  TRY(Topics topics, all_topics(admin));
  TRY(survey.running, list_reassignments(admin));
  survey.hidden_topics = hidden.beside([&](const std::string& name) { return topics.by_name.contains(name); });
  for (const auto& [key, reassignment] : survey.running) recent[key] = reassignment;
  TRY(const TopicSettings settings, describe_topic_settings(admin, topics.names, {min_isr_key}));
  balance::Model& model = survey.model;
  TRY(model.brokers, describe_brokers(admin));
  for (auto& [name, topic] : topics.by_name) {
    const auto values = settings.find(name);
    if (values == settings.end()) continue;
    const auto min_isr = values->second.find(min_isr_key);
    const auto number = static_cast<uint32_t>(model.topics.size());
    model.topics.push_back(
        {name, min_isr == values->second.end() ? 1 : parse_number<int32_t>(min_isr->second).value_or(1)});
    for (auto& [index, state] : topic.partitions) {
      const auto move = recent.find({name, index});
      const bool is_moving = move != recent.end();
      Ids replicas = is_moving ? balance::without(move->second.replicas, move->second.removing) : state.replicas;
      if (replicas.empty()) continue;
      model.partitions.push_back({number, index, std::move(replicas), std::move(state.isr), state.leader, is_moving});
    }
  }
  model.complete_brokers();
  return {};
}

// A replica of an idle partition stays in the ISR when it can no longer write.
void find_unwritable_replicas(Survey& survey) {
  std::set<const LogDir*> full;
  for (const auto& [id, directories] : survey.directories) {
    for (const LogDir& directory : directories) {
      if (directory.disk().room_after_deletions(100) < least_writable_bytes) full.insert(&directory);
    }
  }
  for (uint32_t at = 0; !full.empty() && at < survey.model.partitions.size(); ++at) {
    const balance::Partition& partition = survey.model.partitions[at];
    for (const int32_t id : partition.isr) {
      if (full.contains(survey.directory_of(partition, id))) survey.model.unwritable[at].push_back(id);
    }
  }
}

Result<Survey> survey_once(Session& session, const Samples& first) {
  // The brokers also apply the controller's latest changes in this time.
  std::this_thread::sleep_for(sample_interval);
  TRY(Survey survey, survey_replicas(session));
  TRY(Samples second, sample_sizes(session, confirmed_sample_of));
  for (balance::Broker& broker : survey.model.brokers) {
    if (second.contains(broker.id))
      set_disks(broker, second.at(broker.id).directories, session.settings.disk_limit_percent);
    else broker.fenced = true;
  }
  for (balance::Partition& partition : survey.model.partitions)
    set_sizes(partition, survey.key_of(partition), first, second);
  survey.hidden_topics = hidden_topics(survey, first, second);
  for (auto& [id, sample] : second) survey.directories[id] = std::move(sample.directories);
  find_unwritable_replicas(survey);
  return survey;
}

// The broker has responded, and has no such replica that it can read.
bool is_missing(const Survey& survey, const balance::Partition& partition, int32_t broker) {
  return survey.directories.contains(broker) && survey.directory_of(partition, broker) == nullptr;
}

// The ISR of an idle partition keeps a replica whose disk has failed. An only replica stays in it even when offline.
std::set<std::pair<Partition, int32_t>> missing_isr_members(const Survey& survey) {
  std::set<std::pair<Partition, int32_t>> found;
  for (const balance::Partition& partition : survey.model.partitions) {
    for (const int32_t id : partition.isr) {
      if (is_missing(survey, partition, id)) found.emplace(survey.key_of(partition), id);
    }
  }
  return found;
}

}  // namespace

Names Survey::describe_hidden_topics() const {
  if (hidden_topics.empty()) return {};
  return {
      fmt::format("{}: Brokers have replicas of these topics, but Metadata omits them. Give this principal DESCRIBE "
                  "on all topics. If they are being deleted, run the command again.",
                  balance::first_names(hidden_topics))};
}

Ids Survey::present_replicas(const balance::Partition& partition) const {
  const auto move = partition.moving ? running.find(key_of(partition)) : running.end();
  if (move == running.end()) return partition.replicas;
  return balance::without(move->second.replicas, balance::without(move->second.adding, partition.isr));
}

Ids Survey::controllers_isr(const balance::Partition& partition) const {
  Ids isr = partition.isr;
  if (const auto found = unconfirmed.find(key_of(partition)); found != unconfirmed.end())
    isr.insert(isr.end(), found->second.begin(), found->second.end());
  return isr;
}

bool Survey::can_write(const balance::Partition& partition, int32_t broker) const {
  const auto full = model.unwritable.find(static_cast<uint32_t>(&partition - model.partitions.data()));
  if (full != model.unwritable.end() && balance::contains(full->second, broker)) return false;
  return directory_of(partition, broker) != nullptr;
}

const LogDir* Survey::directory_of(const balance::Partition& partition, int32_t broker) const {
  if (!directories.contains(broker)) return nullptr;
  for (const LogDir& directory : directories.at(broker)) {
    if (directory.replicas.contains(key_of(partition))) return &directory;
  }
  return nullptr;
}

Result<std::vector<bool>> match_topics(const std::optional<std::string>& pattern, std::string_view option,
                                       const balance::Model& model) {
  std::vector<bool> matches(model.topics.size());
  if (!pattern) return matches;
  const auto filter = admin::TopicFilter::compile(*pattern);
  if (!filter) return fail(ErrorCode::INVALID_REQUEST, "{}: {}", option, filter.error().message);
  for (size_t topic = 0; topic < matches.size(); ++topic) matches[topic] = filter->matches(model.topics[topic].name);
  return matches;
}

Result<void> check_brokers_exist(const Ids& brokers, const balance::Model& model) {
  Ids known;
  for (const balance::Broker& broker : model.brokers) known.push_back(broker.id);
  const Ids unknown = balance::without(brokers, known);
  if (unknown.empty()) return {};
  return fail(ErrorCode::BROKER_ID_NOT_REGISTERED, "the cluster has no broker {}. Its brokers are {}", unknown.front(),
              ids_text(known));
}

Result<Survey> survey_replicas(Session& session) {
  Survey survey;
  if (session.is_offline()) {
    TRY(survey.model, read_model(session));
  } else {
    TRY_VOID(ask_for_replicas(session.admin(), survey));
  }
  TRY(const std::vector<bool> excluded, match_topics(session.excluded_topics, "--exclude-topics", survey.model));
  for (size_t topic = 0; topic < excluded.size(); ++topic) survey.model.topics[topic].excluded = excluded[topic];
  return survey;
}

Result<Survey> survey_cluster(Session& session) {
  if (session.is_offline()) return survey_replicas(session);
  TRY(Samples online, sample_sizes(session, sample_of));
  TRY(Survey survey, survey_once(session, online));
  const auto suspects = missing_isr_members(survey);
  if (suspects.empty()) return survey;
  // A replica that is being created or deleted is missing only for a moment.
  TRY(online, sample_sizes(session, sample_of));
  TRY(survey, survey_once(session, online));
  std::map<int32_t, Names> missing;
  for (balance::Partition& partition : survey.model.partitions) {
    const Partition key = survey.key_of(partition);
    // A replica that has lost its files serves from those that are open, so a move can still rescue its records.
    bool is_served = false;
    std::erase_if(partition.isr, [&](int32_t id) {
      if (!suspects.contains({key, id}) || !is_missing(survey, partition, id)) return false;
      missing[id].push_back(key.text());
      survey.unconfirmed[key].push_back(id);
      const auto size = online.contains(id) ? online.at(id).size_of(key) : std::nullopt;
      is_served |= size.has_value();
      partition.bytes = std::max(partition.bytes, size.value_or(0));
      return true;
    });
    if (partition.isr.empty() && !is_served) partition.leader = -1;
  }
  for (const auto& [id, names] : missing) {
    session.say_once(
        fmt::format("{}: The replica on broker {} is offline, or missing from its disk. It counts as out of sync.",
                    balance::first_names(names), id));
  }
  return survey;
}

}  // namespace castellan::cli::balancer
