// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/moves/directory_balancer.h"

#include "common/logging/logger.h"
#include "replica/manager/directories/disk_usage.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

constexpr std::chrono::milliseconds directory_check_interval{1000};

}  // namespace

TopicIdPartition DirectoryBalancer::Plan::id_of(const balance::Move& move) const {
  const balance::Partition& partition = model.partitions[move.partition];
  return {topic_ids[partition.topic], partition.index};
}

void DirectoryBalancer::on_settings_changed() {
  if (is_stopped_ || partitions_.directories().all().size() < 2) return;
  std::pair now(balance::ContinuousSettings::select(context_.image().configs.of_cluster()),
                partitions_.directories().cordoned_ids());
  if (now == settings_and_cordons_) return;
  // The broker has logged a bad value already.
  settings_ =
      balance::ContinuousSettings::parse(context_.static_server(), now.first).value_or(balance::ContinuousSettings());
  settings_and_cordons_ = std::move(now);
  moves_.set_default_rate(settings_.is_on() ? settings_.throttle : INT64_MAX);
  plan_.reset();
  resting_until_.clear();
  context_.deadlines.cancel(next_check_);
  next_plan_ = context_.now().monotonic + settings_.interval;
  if (settings_.is_on()) check();
}

void DirectoryBalancer::stop() {
  is_stopped_ = true;
  plan_.reset();
  context_.deadlines.cancel(next_check_);
}

void DirectoryBalancer::check() {
  const MonotonicTime now = context_.now().monotonic;
  next_check_ =
      context_.deadlines.add(now + std::min(settings_.interval, directory_check_interval), [this] { check(); });
  if (plan_ && plan_->is_ready && !run_moves(*plan_)) plan_.reset();
  if (plan_ || now < next_plan_) return;
  next_plan_ = now + settings_.interval;
  std::erase_if(resting_until_, [&](const auto& resting) { return resting.second <= now; });
  begin_plan();
}

int32_t DirectoryBalancer::index_of(const std::string& directory) {
  const auto& all = partitions_.directories().all();
  return static_cast<int32_t>(std::ranges::find(all, directory, &LogDirectories::Directory::path) - all.begin());
}

const std::string& DirectoryBalancer::path_of(const balance::BrokerIds& replicas) {
  return partitions_.directories().all()[static_cast<size_t>(replicas.front())]->path;
}

void DirectoryBalancer::begin_plan() {
  LogDirectories& directories = partitions_.directories();
  auto plan = std::make_shared<Plan>();
  for (const auto& directory : directories.all()) {
    plan->model.brokers.push_back({.id = index_of(directory->path),
                                   .fenced = !directory->online(),
                                   .cordoned = directories.is_cordoned(*directory),
                                   .capacity = 0});
  }
  // A broker whose directories are all cordoned is emptied by the controller.
  if (std::ranges::none_of(plan->model.brokers, &balance::Broker::accepts_replicas)) return;
  plan_ = plan;
  partitions_.for_each_in_slices(
      [this, plan](const Partition& partition) {
        if (plan == plan_ && !partition.offline()) add_replica(partition, *plan);
      },
      [this, plan] { make_plan(plan); });
}

void DirectoryBalancer::add_replica(const Partition& partition, Plan& plan) {
  balance::Model& model = plan.model;
  if (plan.topic_ids.empty() || plan.topic_ids.back() != partition.id().topic) {
    plan.topic_ids.push_back(partition.id().topic);
    model.topics.push_back({.name = partition.topic()});
  }
  const auto bytes = static_cast<int64_t>(partition.log()->segments().bytes());
  int32_t directory = index_of(partition.directory());
  model.brokers[static_cast<size_t>(directory)].capacity += bytes;
  const auto move = moves_.all().find(partition.id());
  const bool is_moving = move != moves_.all().end();
  if (is_moving) directory = index_of(move->second->directory);
  const bool is_in_sync = image::contains(partition.metadata().isr(), context_.node_id);
  model.partitions.push_back(
      {.topic = static_cast<uint32_t>(model.topics.size() - 1),
       .index = partition.index(),
       .replicas = {directory},
       .isr = is_in_sync ? balance::BrokerIds{directory} : balance::BrokerIds(),
       .leader = directory,
       .moving = is_moving || partition.metadata().is_reassigning() || resting_until_.contains(partition.id()),
       .bytes = bytes});
}

void DirectoryBalancer::make_plan(const std::shared_ptr<Plan>& plan) {
  if (plan != plan_) return;
  for (balance::Broker& directory : plan->model.brokers) {
    if (directory.fenced) continue;
    balance::Disk disk =
        measure_disk(context_, partitions_.logs(), *partitions_.directories().all()[static_cast<size_t>(directory.id)]);
    disk.replica_bytes = directory.capacity;  // add_replica has summed them.
    balance::RunningBroker{.disks = {disk}}.describe(directory, settings_.rules.disk_limit_percent);
  }
  context_.workers.run([this, plan, settings = settings_] {
    for (balance::Topic& topic : plan->model.topics) topic.excluded = settings.excludes(topic.name);
    balance::Plan made =
        plan_rebalance(plan->model, settings.rules, settings.last_rule.value_or(balance::Rule::evacuate));
    plan->lacks_room = std::ranges::any_of(made.problems, &balance::Problem::is_impossible);
    plan->schedule.emplace(plan->model, settings.rules, std::move(made.moves));
    context_.loop.post([this, plan] {
      plan->is_ready = true;
      if (plan != plan_) return;
      if (!std::exchange(lacked_room_, plan->lacks_room) && plan->lacks_room) {
        logging::server.warn(
            "a cordoned log directory cannot be emptied: no other one has room below "
            "castellan.balance.disk.limit.percent");
      }
      if (!run_moves(*plan)) plan_.reset();
    });
  });
}

bool DirectoryBalancer::start(const Plan& plan, const balance::Move& move) {
  const TopicIdPartition id = plan.id_of(move);
  Partition* partition = partitions_.hosted(id);
  if (partition == nullptr || partition->offline() || moves_.all().contains(id)) return false;
  if (partition->directory() != path_of(plan.model.partitions[move.partition].replicas)) return false;
  // The disk may have filled since the plan.
  LogDirectories& directories = partitions_.directories();
  const LogDirectories::Directory& to = *directories.by_path(path_of(move.replicas));
  if (!to.online()) return false;
  const int64_t room = measure_disk(context_, partitions_.logs(), to).room(settings_.rules.disk_limit_percent);
  if (std::cmp_less(room, partition->log()->segments().bytes())) return false;
  resting_until_[id] = context_.now().monotonic + balance::rest_time;
  logging::server.info("the balancer moves {} to {} (rule: {})", partition->name(), to.path, rule_name(move.rule));
  return moves_.begin(*partition, to.path) == ErrorCode::NONE;
}

bool DirectoryBalancer::run_moves(Plan& plan) {
  if (!plan.schedule) return false;
  balance::Schedule& schedule = *plan.schedule;
  std::erase_if(plan.running, [&](const balance::Move& move) {
    if (moves_.all().contains(plan.id_of(move))) return false;
    const Partition* partition = partitions_.hosted(plan.id_of(move));
    if (partition != nullptr && partition->directory() == path_of(move.replicas)) schedule.on_finished(move);
    else schedule.on_abandoned(move);
    return true;
  });
  // The limit applies to the whole broker, not to each directory.
  const auto limit = static_cast<size_t>(settings_.rules.max_moves_per_broker);
  size_t running = moves_.all().size();
  const auto wave = schedule.take_wave({}, [&](const balance::Move& /*move*/) { return running++ < limit; });
  for (const balance::Move& move : wave) {
    if (start(plan, move)) plan.running.push_back(move);
    else schedule.on_abandoned(move);
  }
  return !schedule.waiting().empty() && !(wave.empty() && plan.running.empty());
}

}  // namespace castellan::store
