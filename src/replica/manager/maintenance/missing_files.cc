// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/manager/maintenance/missing_files.h"

#include "log/segment.h"
#include "replica/manager/context.h"
#include "replica/manager/replica_manager.h"

namespace castellan::store {

namespace {

std::vector<std::string> segment_paths_of(const Partition& partition) {
  std::vector<std::string> paths;
  for (const auto& [base_offset, segment] : partition.log()->segments()) paths.push_back(segment->path());
  return paths;
}

bool all_files_exist(const io::FileSystem& files, const std::vector<std::string>& paths) {
  return std::ranges::all_of(paths, [&](const std::string& path) { return files.exists(path); });
}

}  // namespace

void find_missing_segments(Context& context, ReplicaManager& partitions, const std::string& directory,
                           const std::vector<Partition*>& replicas,
                           std::function<void(const std::set<TopicIdPartition>&)> done) {
  const auto suspects = std::make_shared<std::map<TopicIdPartition, std::vector<std::string>>>();
  for (const Partition* partition : replicas) suspects->emplace(partition->id(), segment_paths_of(*partition));
  // Retention, a compaction or a move may have taken a file meanwhile, so the reactor checks each suspect again.
  auto confirm = [&context, &partitions, suspects, done = std::move(done)] {
    std::set<TopicIdPartition> incomplete;
    for (const auto& [id, paths] : *suspects) {
      const Partition* partition = partitions.hosted(id);
      if (partition && !partition->offline() && !all_files_exist(context.files, segment_paths_of(*partition)))
        incomplete.insert(id);
    }
    done(incomplete);
  };
  // A directory can have too many segments for the reactor to wait for them.
  context.workers_for(directory, DiskWork::cold_read)
      .run([&files = context.files, &loop = context.loop, suspects, confirm = std::move(confirm)]() mutable {
        std::erase_if(*suspects, [&](const auto& replica) { return all_files_exist(files, replica.second); });
        loop.post(std::move(confirm));
      });
}

}  // namespace castellan::store
