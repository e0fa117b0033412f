// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/group/streams/sticky_assignor.h"

namespace castellan::group::streams {

namespace {

class StickyAssignor {
 public:
  StickyAssignor(const ModernGroup& group, const ConfiguredTopology& configured) : targets_(group.members.size()) {
    for (const auto& [source, count] : configured.tasks) {
      const bool has_state = !group.topology->find(source)->state_changelog_topics.empty();
      for (int32_t partition = 0; partition < count; ++partition)
        tasks_.push_back({{source, partition}, has_state, {}, {}});
    }
    std::map<std::string_view, size_t> numbers;
    for (const auto& [id, member] : group.members) {
      const size_t place = process_of_.size();
      process_of_.push_back(numbers.try_emplace(member->profile.process_id, numbers.size()).first->second);
      processes_.resize(numbers.size());
      processes_[process_of_.back()].members.emplace(0, place);
      add_claims(group, id, place);
    }
    for (size_t process = 0; process < processes_.size(); ++process) by_load_.insert(rank_of(process));
    for (Task& task : tasks_) {
      std::ranges::sort(task.claims, std::greater());
      by_partition_.push_back(&task);
    }
    std::ranges::stable_sort(by_partition_, {}, [](const Task* task) { return task->unit.partition; });
  }

  void assign_active() {
    set_quota(tasks_.size());
    for (const Bond weakest : {Bond::ACTIVE, Bond::STATE_ON_DISK})
      for (Task* task : by_partition_) honour_claims(*task, 1, weakest);
    for (Task& task : tasks_) spread(task, 1);
  }

  void assign_standbys(size_t replicas) {
    replicas = std::min(replicas, processes_.size() - 1);
    set_quota(tasks_.size() + replicas * static_cast<size_t>(std::ranges::count(tasks_, true, &Task::has_state)));
    for (Task* task : by_partition_)
      if (task->has_state) honour_claims(*task, 1 + replicas, Bond::STATE_ON_DISK);
    for (Task& task : tasks_)
      if (task.has_state) spread(task, 1 + replicas);
  }

  std::vector<Assignment> take_targets() {
    for (Assignment& target : targets_) target = sorted_set(std::move(target));
    return std::move(targets_);
  }

 private:
  enum class Bond : uint8_t { STATE_ON_DISK, STANDBY, ACTIVE };
  using Claim = std::tuple<Bond, int64_t, size_t>;  // with the offset of its state, and the member
  struct Task {
    Unit unit;
    bool has_state = false;
    std::vector<Claim> claims;      // the strongest first
    std::vector<size_t> processes;  // that have got it; the first runs it

    bool is_in(size_t process) const { return std::ranges::contains(processes, process); }
  };
  struct Process {
    std::set<std::pair<size_t, size_t>> members;  // load and member
    size_t load = 0;
  };
  using Rank = std::tuple<size_t, double, size_t>;  // the load of its idlest member, the mean load, the process

  void add_claims(const ModernGroup& group, const std::string& id, size_t member) {
    std::map<Unit, std::pair<Bond, int64_t>> claims;
    if (const auto* reported = group.soft.task_offsets.find(id))
      for (const auto& [task, offset] : (*reported)->offsets)
        claims[{fingerprint(task.first), task.second}] = {Bond::STATE_ON_DISK, offset};
    for (const Unit& unit : group.target(id))
      claims[unit.as(Role::ACTIVE)].first = unit.role == Role::ACTIVE ? Bond::ACTIVE : Bond::STANDBY;
    for (const auto& [unit, claim] : claims) {
      const auto task = std::ranges::lower_bound(tasks_, unit, {}, &Task::unit);
      if (task != tasks_.end() && task->unit == unit) task->claims.emplace_back(claim.first, claim.second, member);
    }
  }

  void set_quota(size_t copies) {
    quota_ = copies / targets_.size();
    one_more_ = static_cast<ptrdiff_t>(copies % targets_.size()) -
                std::ranges::count_if(targets_, [&](const Assignment& target) { return target.size() > quota_; });
  }

  void honour_claims(Task& task, size_t copies, Bond weakest) {
    for (const auto& [bond, offset, member] : task.claims) {
      if (task.processes.size() == copies || bond < weakest) return;
      if (targets_[member].size() < quota_ + (one_more_ > 0 ? 1 : 0) && !task.is_in(process_of_[member]))
        give(task, member);
    }
  }

  void spread(Task& task, size_t copies) {
    while (task.processes.size() < copies) {
      const auto idlest =
          std::ranges::find_if(by_load_, [&](const Rank& rank) { return !task.is_in(std::get<2>(rank)); });
      give(task, processes_[std::get<2>(*idlest)].members.begin()->second);
    }
  }

  void give(Task& task, size_t member) {
    const size_t number = process_of_[member];
    const size_t load = targets_[member].size();
    if (load == quota_) --one_more_;
    targets_[member].push_back(task.unit.as(task.processes.empty() ? Role::ACTIVE : Role::STANDBY));
    task.processes.push_back(number);
    by_load_.erase(rank_of(number));
    processes_[number].members.erase({load, member});
    processes_[number].members.emplace(load + 1, member);
    ++processes_[number].load;
    by_load_.insert(rank_of(number));
  }

  Rank rank_of(size_t number) const {
    const Process& process = processes_[number];
    return {process.members.begin()->first,
            static_cast<double>(process.load) / static_cast<double>(process.members.size()), number};
  }

  std::vector<Assignment> targets_;
  std::vector<Task> tasks_;          // by subtopology: dealt out in this order, each subtopology is spread
  std::vector<Task*> by_partition_;  // kept in this order, a member keeps some of each
  std::vector<size_t> process_of_;
  std::vector<Process> processes_;
  std::set<Rank> by_load_;
  size_t quota_ = 0;
  ptrdiff_t one_more_ = 0;  // how many more members may have one above the quota
};

}  // namespace

std::vector<Assignment> assign_sticky(const ModernGroup& group, const ConfiguredTopology& configured,
                                      size_t standby_replicas) {
  StickyAssignor assignor(group, configured);
  assignor.assign_active();
  assignor.assign_standbys(standby_replicas);
  return assignor.take_targets();
}

}  // namespace castellan::group::streams
