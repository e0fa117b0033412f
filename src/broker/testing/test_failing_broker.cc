// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/testing/test_failing_broker.h"

#include <set>

#include "broker/testing/test_requests.h"
#include "log/directory/meta_properties.h"
#include "replica/manager/moves/directory_moves.h"

namespace castellan::broker {

namespace {

using DiskOperation = io::MemoryFileSystem::Operation;

bool can_fail_with(DiskOperation operation, int error) {
  using enum DiskOperation;
  if (error == EMFILE) return operation == open || operation == list || operation == sync_directory;
  if (error == ENOSPC) {
    return operation == open || operation == write || operation == sync || operation == make_directory ||
           operation == rename;
  }
  return error == EIO;
}

// As a consumer filters them. Returns the offset behind the last batch.
Result<int64_t> take_committed(const wire::FetchResponse::PartitionData& data, int64_t offset, log::Log& log,
                               std::vector<LogModel::Served>& served) {
  record::BatchScanner scanner(data.records.view);
  for (;;) {
    TRY(const auto batch, scanner.next());
    if (!batch) return offset;
    if (batch->base_offset() < offset || !batch->crc_valid())
      return fail(ErrorCode::CORRUPT_MESSAGE, "the batch at offset {} is damaged or out of order", offset);
    offset = batch->next_offset();
    // A response has the cache's epoch in place of a stored one that differs, so only the log shows that.
    const auto stored = log.read(batch->last_offset(), 1, log.log_end_offset(), true);
    if (batch->records_count() > 0 && stored && stored->corrected_epoch)
      return fail(ErrorCode::CORRUPT_MESSAGE, "the epoch cache differs from the batch at {}", batch->base_offset());
    // Deleted records may be back without their epoch.
    const auto epoch = log.leader_epochs().epoch_for_offset(batch->base_offset());
    if (batch->records_count() > 0 && (epoch ? epoch != batch->leader_epoch() : log.leader_epochs().entries().empty()))
      return fail(ErrorCode::CORRUPT_MESSAGE, "the epoch cache is wrong at offset {}", batch->base_offset());
    const bool aborted = std::ranges::any_of(*data.aborted_transactions, [&](const auto& transaction) {
      return transaction.producer_id == batch->producer_id();
    });
    if (aborted || batch->is_control()) continue;
    record::RecordReader reader(*batch);
    for (record::Record record; reader.next(record).value_or(false);)
      served.push_back({record.offset, std::string(as_text(*record.key)), std::string(as_text(*record.value))});
  }
}

}  // namespace

FailingBroker::FailingBroker(Injection injection) : injection_(injection) {
  for (const auto& [path, id] : {std::pair("/one", test_directory), std::pair("/two", Uuid{2, 0x8000000000000002})}) {
    TestBroker::must(disk_->make_directories(path));
    TestBroker::must(log::write_meta_properties(
        *disk_, path, {.version = 1, .cluster_id = "cluster", .node_id = 1, .directory_id = id}, {}));
  }
  disk_->fail_when([this](DiskOperation operation, const std::string& path) {
    // An empty file needs no block.
    if (injection_.error == ENOSPC && path.ends_with(log::failed_sync_mark)) return std::optional<int>();
    return decide(operation);
  });
  start();
}

std::optional<int> FailingBroker::decide(DiskOperation operation) {
  if (!armed_ || spins() || !can_fail_with(operation, injection_.error)) return std::nullopt;
  if (only_writes_ && operation != DiskOperation::write) return std::nullopt;
  const size_t number = operations_++;
  if (number < injection_.at || (number > injection_.at && !injection_.persistent)) return std::nullopt;
  ++failures_;
  sync_failed_ |= operation == DiskOperation::sync;
  return injection_.error;
}

std::vector<std::string> FailingBroker::folders() const {
  std::vector<std::string> found;
  for (const char* directory : {"/one", "/two"}) {
    for (const auto& entry : disk_->list(directory).value_or(std::vector<io::DirectoryEntry>{})) {
      if (entry.name.starts_with("t-0")) found.push_back(io::join(directory, entry.name));
    }
  }
  return found;
}

bool FailingBroker::has_offline_directory() {
  return test_->broker->partitions().directories().online_ids().size() < 2;
}

void FailingBroker::stop(Ending ending) {
  if (ending == Ending::clean_shutdown) {
    test_->broker->begin_shutdown([] {});
    test_->loop.run();
  }
  image_ = test_->image;
  stopped_at_ = test_->clock.now;
  test_.reset();
  if (ending == Ending::power_failure) disk_->crash();
}

void FailingBroker::start() {
  // A node that cannot read its directories does not start, and has changed nothing.
  const bool armed = std::exchange(armed_, false);
  test_ = std::make_unique<TestBroker>(config::ConfigMap{{"log.dirs", "/one,/two"},
                                                         {"log.cleaner.backoff.ms", "1000"},
                                                         {"log.cleaner.dedupe.buffer.size", "2097152"},
                                                         {"log.retention.check.interval.ms", "1000"},
                                                         {"log.segment.delete.delay.ms", "500"},
                                                         {"log.flush.offset.checkpoint.interval.ms", "2000"}},
                                       disk_);
  test_->image = image_;
  test_->clock.now = stopped_at_;
  test_->broker->context().prng = Prng(++starts_);  // for the names of deleted folders
  TestBroker::must(test_->broker->open_directories());
  armed_ = armed;
  test_->broker->start([] {}, [](const std::string& /*reason*/) {});
  test_->loop.run();
  test_->start_after_registration();
  follow_move();
}

void FailingBroker::pass(std::chrono::milliseconds time) {
  disk_->set_time(test_->clock.wall().milliseconds);
  test_->pass(time);
  follow_move();
}

void FailingBroker::create_topic(const config::ConfigMap& settings) {
  disk_->set_time(test_->clock.wall().milliseconds);
  topic_ = TopicId{Uuid{++topics_, 0x8000000000000000}};
  test_->apply(wire::TopicRecord{.name = "t", .topic_id = topic_.value}, 0);
  for (const auto& [key, value] : settings)
    test_->apply(wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = key, .value = value}, 0);
  wire::PartitionRecord record{.partition_id = 0,
                               .topic_id = topic_.value,
                               .replicas = {1},
                               .isr = {1},
                               .leader = 1,
                               .leader_epoch = 0,
                               .partition_epoch = 0};
  record.directories = {test_directory};
  test_->apply(record, 1);
  test_->publish();
  follow_move();
}

void FailingBroker::set_topic_config(const std::string& key, const std::string& value) {
  test_->apply(wire::ConfigRecord{.resource_type = 2, .resource_name = "t", .name = key, .value = value}, 0);
  test_->publish();
}

void FailingBroker::begin_leader_epoch() {
  wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = topic_.value};
  change.leader = 1;
  test_->apply(change, 1);
  test_->publish();
}

// As the controller does when the broker reports another directory.
void FailingBroker::follow_move() {
  const auto* hosted = test_->broker->partitions().hosted({topic_, 0});
  if (!hosted || hosted->offline()) return;
  const DirectoryId id = test_->broker->partitions().directories().by_path(hosted->directory())->id;
  if (hosted->metadata().directory_of(NodeId{1}) == id) return;
  wire::PartitionChangeRecord change{.partition_id = 0, .topic_id = topic_.value};
  change.directories = std::vector{id.value};
  test_->apply(change, 1);
  test_->publish();
}

std::optional<int64_t> FailingBroker::produce(const Bytes& batch) {
  const auto response = TestBroker::read<wire::ProduceResponse>(*call(broker::produce("t", 0, batch), 9));
  if (error_of(response) != ErrorCode::NONE) return std::nullopt;
  return response.responses.at(0).partition_responses.at(0).base_offset;
}

std::optional<int64_t> FailingBroker::after_append(const Result<int64_t>& offset) {
  if (offset) test_->broker->partitions().after_append(partition());
  test_->loop.run();
  return offset && !partition().offline() && partition().high_watermark() > *offset ? std::optional(*offset)
                                                                                    : std::nullopt;
}

std::optional<int64_t> FailingBroker::append(Bytes& batch) {
  if (partition().offline()) return std::nullopt;
  return after_append(test_->broker->partitions().append_own(partition(), batch));
}

void FailingBroker::append_marker(int64_t producer_id, bool commit) {
  if (!partition().offline())
    after_append(test_->broker->partitions().append_marker(partition(), producer_id, 0, {commit, 0}, 0));
}

void FailingBroker::move() {
  test_->broker->moves().begin(partition(), partition().directory() == "/one" ? "/two" : "/one");
  test_->loop.run();
  follow_move();
}

Result<std::vector<LogModel::Served>> FailingBroker::read_committed() {
  std::vector<LogModel::Served> served;
  log::Log& log = *partition().log();
  for (int64_t offset = log.log_start_offset(); offset < log.log_end_offset();) {
    auto request = fetch("t", 0, offset, 0, 0);
    request.isolation_level = 1;
    const auto sent = call(request, 12);
    const auto response = TestBroker::read<wire::FetchResponse>(*sent);
    if (const ErrorCode error = error_of(response); error != ErrorCode::NONE)
      return fail(error, "offset {} cannot be read: {}", offset, error_name(error));
    TRY(const int64_t next, take_committed(response.responses.at(0).partitions.at(0), offset, log, served));
    // Compaction may have left nothing behind this offset.
    if (next == offset && log.last_stable_offset() == log.log_end_offset()) break;
    if (next == offset) return fail(ErrorCode::REQUEST_TIMED_OUT, "a consumer does not get past offset {}", offset);
    offset = next;
  }
  return served;
}

}  // namespace castellan::broker
