// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Shows the disk's limit for synced records: it only appends and syncs, for three nodes on one disk.
//
//   bench_sync_limit replicas|journal FOLDER PARTITIONS RATE SECONDS WARM_UP_SECONDS
//
// `replicas` writes one file for each replica, and `journal` one for each node. Records are due at a fixed rate, in
// random partitions. Each file has a thread, which appends all records that are due and then calls fdatasync.
// A record's latency ends when all three nodes have synced it.
//
// It prints one line of JSON, or exits with 1 at any error. The caller removes the files.

#include <fcntl.h>

#include <array>
#include <atomic>
#include <cstring>
#include <span>
#include <thread>

#include "common/base/bytes.h"
#include "common/base/prng.h"
#include "keyed_load/failure.h"
#include "keyed_load/latencies.h"
#include "keyed_load/options.h"

namespace castellan::keyed_load {
namespace {

constexpr size_t nodes = 3;
constexpr size_t record_size = 1104;  // a batch with one keyed record of 1 KiB
constexpr std::chrono::seconds max_backlog{2};
constexpr std::chrono::milliseconds time_to_start_threads{300};

struct Schedule {
  TimePoint start;
  double rate = 0;

  TimePoint due_time(size_t record) const { return start + duration_of(static_cast<double>(record) / rate); }
};

class LogFile {
 public:
  explicit LogFile(std::string path)
      : path_(std::move(path)), descriptor_(::open(path_.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600)) {
    if (descriptor_ < 0) exit_with("cannot create {}: {}. Give an empty folder", path_, std::strerror(errno));
    append_and_sync(0, {});
  }
  LogFile(const LogFile&) = delete;
  ~LogFile() { ::close(descriptor_); }

  // Repeats `content` as often as necessary.
  void append_and_sync(size_t size, BytesView content) const {
    while (size > 0) {
      const ssize_t written = ::write(descriptor_, content.data(), std::min(size, content.size()));
      if (written < 0) exit_with("cannot write {}: {}. Check the disk", path_, std::strerror(errno));
      size -= static_cast<size_t>(written);
    }
    if (::fdatasync(descriptor_) != 0) exit_with("cannot sync {}: {}. Check the disk", path_, std::strerror(errno));
  }

 private:
  std::string path_;
  int descriptor_;
};

// The threads share this. Each element of `synced_at` has one writer, and is read after the threads have ended.
struct Run {
  Schedule schedule;
  Bytes content = Bytes(1 << 20);
  std::array<std::vector<TimePoint>, nodes> synced_at;  // by node and record
  std::atomic<uint64_t> syncs = 0;
  std::atomic<bool> is_overloaded = false;
};

void write_records(Run& run, size_t node, const LogFile& file, std::span<const size_t> records) {
  while (!records.empty() && !run.is_overloaded) {
    std::this_thread::sleep_until(run.schedule.due_time(records[0]));
    const TimePoint now = Clock::now();
    size_t count = 1;
    while (count < records.size() && run.schedule.due_time(records[count]) <= now) ++count;
    file.append_and_sync(count * record_size, run.content);
    const TimePoint synced_at = Clock::now();
    for (const size_t record : records.first(count)) run.synced_at[node][record] = synced_at;
    ++run.syncs;
    if (synced_at - run.schedule.due_time(records[0]) > max_backlog) run.is_overloaded = true;
    records = records.subspan(count);
  }
}

void print_result(const Run& run, size_t first_measured) {
  Latencies latencies;
  const TimePoint measured_from = run.schedule.due_time(first_measured);
  const TimePoint end = std::max(Clock::now(), run.schedule.due_time(first_measured + 1));
  for (size_t record = first_measured; record < run.synced_at[0].size(); ++record) {
    TimePoint last;
    for (const auto& times : run.synced_at) last = std::max(last, times[record]);
    if (last != TimePoint::max()) latencies.add(last - run.schedule.due_time(record));
  }
  fmt::print(R"({{"rate": {:.1f}, "p50_ms": {:.3f}, "p99_ms": {:.3f}, "overloaded": {}, "syncs": {}}})"
             "\n",
             static_cast<double>(latencies.count()) / seconds_of(end - measured_from), latencies.percentile_ms(50),
             latencies.percentile_ms(99), run.is_overloaded.load(), run.syncs.load());
}

void measure(const std::vector<std::string>& words) {
  if (words.size() != 6 || (words[0] != "replicas" && words[0] != "journal"))
    exit_with("usage: bench_sync_limit replicas|journal FOLDER PARTITIONS RATE SECONDS WARM_UP_SECONDS");
  const auto partitions = number_of<size_t>("PARTITIONS", words[2], 1, 1000);
  const double rate = number_of("RATE", words[3], 1.0, 1e7);
  const auto warm_up = static_cast<size_t>(rate * number_of("WARM_UP_SECONDS", words[5], 0.0, 600.0));
  const auto total = warm_up + static_cast<size_t>(rate * number_of("SECONDS", words[4], 0.1, 600.0));

  Run run;
  Prng random(1);
  for (uint8_t& byte : run.content) byte = static_cast<uint8_t>(random.next());
  std::vector<std::vector<size_t>> records_by_file(words[0] == "journal" ? 1 : partitions);
  for (size_t record = 0; record < total; ++record)
    records_by_file[random.below(records_by_file.size())].push_back(record);
  for (auto& times : run.synced_at) times.assign(total, TimePoint::max());
  std::vector<std::unique_ptr<LogFile>> files(nodes * records_by_file.size());
  for (size_t i = 0; i < files.size(); ++i) files[i] = std::make_unique<LogFile>(fmt::format("{}/{}.log", words[1], i));

  run.schedule = {.start = Clock::now() + time_to_start_threads, .rate = rate};
  std::vector<std::jthread> threads;
  threads.reserve(files.size());
  for (size_t i = 0; i < files.size(); ++i)
    threads.emplace_back([&, i] { write_records(run, i % nodes, *files[i], records_by_file[i / nodes]); });
  threads.clear();
  print_result(run, warm_up);
}

}  // namespace
}  // namespace castellan::keyed_load

int main(int argc, char** argv) { castellan::keyed_load::measure({argv + 1, argv + argc}); }
