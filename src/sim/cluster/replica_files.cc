// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/cluster/replica_files.h"

#include "protocol/record/control.h"
#include "protocol/record/reader.h"

namespace castellan::sim::cluster {

namespace {

// `visit` gets each batch whose length fits into its file, and what is left at the end of a file.
void walk_segments(io::FileSystem& files, const FlippedHeaders& flipped, const std::string& folder,
                   const std::function<void(const BatchPosition&, BytesView)>& visit) {
  for (const io::DirectoryEntry& entry : files.list(folder).value_or(std::vector<io::DirectoryEntry>{})) {
    if (!entry.name.ends_with(".log")) continue;
    BatchPosition at{.path = io::join(folder, entry.name)};
    const Bytes bytes = files.read_file(at.path).value();
    for (; at.position < bytes.size(); at.position += at.size) {
      const BytesView rest = BytesView(bytes).subspan(at.position);
      const bool has_header = rest.size() >= record::batch_header_size;
      at.size = has_header ? std::min(record::BatchView(rest).size(), rest.size()) : rest.size();
      at.base_offset = has_header ? record::BatchView(rest).base_offset() : -1;
      const auto original = has_header ? flipped.find(rest) : std::nullopt;
      if (original) {
        at.size = std::min<uint64_t>(original->size, rest.size());
        at.base_offset = original->base_offset;
      }
      const record::BatchView batch(rest.first(at.size));
      at.intact = has_header && !original && at.size >= record::batch_header_size && at.size == batch.size() &&
                  batch.magic() == record::current_magic && batch.crc_valid();
      at.epoch = at.intact ? flipped.original_epoch(batch) : -1;
      visit(at, batch.bytes());
    }
  }
}

class ReplicaReader {
 public:
  ReplicaReader(io::FileSystem& files, const FlippedHeaders& flipped, log::Log& log) : log_(log) {
    replica_.start_offset = log.log_start_offset();
    replica_.end_offset = log.log_end_offset();
    replica_.active_segment = log.segments().list().back().base_offset;
    read_aborted(log);
    walk_segments(files, flipped, log.folder().directory(), std::bind_front(&ReplicaReader::on_batch, this));
    end_damage(replica_.end_offset);
    for (const auto& [producer, offsets] : open_) replica_.invisible.insert(offsets.begin(), offsets.end());
  }

  ReplicaFiles take() { return std::move(replica_); }

 private:
  // As a fetch of each segment gets them. Entries that found no space are in memory only.
  void read_aborted(log::Log& log) {
    for (const log::SegmentInfo& segment : log.segments().list()) {
      const log::FetchData whole{.length = static_cast<uint32_t>(segment.size),
                                 .segment_base_offset = segment.base_offset};
      const auto aborted = log.aborted_transactions(segment.base_offset, whole);
      if (!aborted) return inconsistent("{}", aborted.error().message);
      for (const log::AbortedTransaction& entry : *aborted) first_by_marker_[entry.last_offset] = entry.first_offset;
    }
  }

  template <class... Args>
  void inconsistent(fmt::format_string<Args...> format, Args&&... args) {
    if (replica_.inconsistency.empty()) replica_.inconsistency = fmt::format(format, std::forward<Args>(args)...);
  }

  // Damage before the log start harms nobody.
  void end_damage(int64_t next_offset) {
    if (next_offset > replica_.start_offset && replica_.damage.empty()) replica_.damage = damage_;
    damage_.clear();
  }

  void on_batch(const BatchPosition& at, BytesView bytes) {
    const record::BatchView batch(bytes);
    if (!at.intact) {
      damage_ = fmt::format("{} is damaged at byte {}, offset {}", at.path, at.position, at.base_offset);
      return;
    }
    end_damage(batch.base_offset());
    if (batch.next_offset() <= replica_.start_offset) return;
    if (batch.base_offset() < next_offset_ || batch.next_offset() > replica_.end_offset)
      inconsistent("{} has offset {} after {}, and the log ends at {}", at.path, batch.base_offset(), next_offset_ - 1,
                   replica_.end_offset);
    next_offset_ = batch.next_offset();
    // Retention drops epochs before it deletes their segments, and a crash may come in between.
    const auto epoch = log_.leader_epochs().epoch_for_offset(batch.last_offset());
    if (epoch != at.epoch && (epoch || log_.leader_epochs().entries().empty()))
      inconsistent("offset {} has leader epoch {}, and the leader epoch cache says {}", batch.last_offset(), at.epoch,
                   epoch.value_or(-1));
    record::RecordReader reader(batch);
    for (record::Record record; reader.next(record).value();) {
      if (record.offset < replica_.start_offset) continue;
      replica_.records[record.offset] = StoredRecord::of(record);
      if (batch.is_control()) on_marker(batch.producer_id(), record);
      else if (batch.is_transactional()) open_[batch.producer_id()].push_back(record.offset);
    }
  }

  void on_marker(int64_t producer, const record::Record& marker) {
    replica_.invisible.insert(marker.offset);
    const auto transaction = open_.extract(producer);
    if (transaction.empty() || record::parse_end_transaction_marker(marker).value().commit) return;
    const std::vector<int64_t>& offsets = transaction.mapped();
    replica_.invisible.insert(offsets.begin(), offsets.end());
    const auto indexed = first_by_marker_.find(marker.offset);
    if (indexed == first_by_marker_.end() || indexed->second > offsets.front())
      inconsistent("the transaction index lacks the aborted offsets {} to {}", offsets.front(), marker.offset);
  }

  const log::Log& log_;
  ReplicaFiles replica_;
  std::map<int64_t, int64_t> first_by_marker_;
  std::map<int64_t, std::vector<int64_t>> open_;  // offsets, by producer id
  std::string damage_;
  int64_t next_offset_ = 0;
};

}  // namespace

std::map<std::string, int64_t> ReplicaFiles::latest_by_key(int64_t from) const {
  std::map<std::string, int64_t> latest;
  for (const auto& [offset, record] : records) {
    if (offset < from || invisible.contains(offset)) continue;
    if (record.value) latest[record.key] = offset;
    else latest.erase(record.key);
  }
  return latest;
}

std::vector<BatchPosition> find_batches(io::FileSystem& files, const FlippedHeaders& flipped,
                                        const std::string& folder) {
  std::vector<BatchPosition> batches;
  walk_segments(files, flipped, folder, [&](const BatchPosition& at, BytesView) { batches.push_back(at); });
  return batches;
}

ReplicaFiles read_replica(io::FileSystem& files, const FlippedHeaders& flipped, log::Log& log) {
  return ReplicaReader(files, flipped, log).take();
}

std::string difference_between(const ReplicaFiles& replica, const ReplicaFiles& leader, bool compacted,
                               bool keeps_tombstones) {
  if (replica.end_offset != leader.end_offset)
    return fmt::format("it ends at offset {}, the leader at {}", replica.end_offset, leader.end_offset);
  const int64_t from = std::max(replica.start_offset, leader.start_offset);
  for (const auto& [one, other] : {std::pair(&replica, &leader), std::pair(&leader, &replica)}) {
    const std::string_view who = one == &leader ? "the leader" : "the follower";
    for (const auto& [offset, record] : one->records) {
      const auto found = other->records.find(offset);
      if (offset < from || (compacted && found == other->records.end())) continue;
      if (found == other->records.end()) return fmt::format("only {} has offset {}", who, offset);
      if (found->second != record) return fmt::format("they have different records at offset {}", offset);
    }
    if (!compacted || !keeps_tombstones) continue;
    const auto others = other->latest_by_key(from);
    for (const auto& [key, offset] : one->latest_by_key(from)) {
      if (const auto found = others.find(key); found == others.end() || found->second != offset)
        return fmt::format("only {} has offset {} as the last committed record of its key", who, offset);
    }
  }
  return {};
}

}  // namespace castellan::sim::cluster
