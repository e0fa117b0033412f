// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan resend FILE...`: reads the records that a replica has truncated, and produces them again
// (log/truncated_files.h, doc/operations/runbooks/truncated-records.md).

#include <ostream>
#include <set>

#include "client/records/producer.h"
#include "log/segment.h"
#include "protocol/record/control.h"
#include "protocol/record/log_reader.h"
#include "tools/admin_connection.h"
#include "tools/records/options.h"
#include "tools/records/tools.h"

namespace castellan::cli::records {

namespace {

// It reads the files twice, because the outcome of a transaction follows its records.
class TruncatedRecords {
 public:
  using Visit = std::function<Result<void>(const record::BatchView&, const record::Record&)>;

  TruncatedRecords(io::FileSystem& files, std::vector<std::string> paths) : files_(files), paths_(std::move(paths)) {}

  Result<void> find_commits() {
    std::map<int64_t, std::set<int64_t>> open;  // the base offsets of each producer's batches
    return read_all([&](const record::BatchView& batch, const record::Record& record) -> Result<void> {
      if (!batch.is_transactional()) return {};
      if (!batch.is_control()) {
        open[batch.producer_id()].insert(batch.base_offset());
        return {};
      }
      TRY(const auto marker, record::parse_end_transaction_marker(record));
      // Damage may hide the abort marker of an earlier transaction.
      if (const auto ended = open.extract(batch.producer_id()); ended && marker.commit)
        committed_.insert(ended.mapped().lower_bound(intact_from_), ended.mapped().end());
      return {};
    });
  }

  Result<void> for_each(const Visit& visit) {
    return read_all([&](const record::BatchView& batch, const record::Record& record) -> Result<void> {
      if (batch.is_control()) return {};
      if (!batch.is_transactional() || committed_.contains(batch.base_offset())) return visit(batch, record);
      ++left_out_;
      return {};
    });
  }

  int64_t left_out() const { return left_out_; }
  const std::vector<std::string>& damage() const { return damage_; }

 private:
  Result<void> read_all(const Visit& visit) {
    damage_.clear();
    next_offset_ = 0;
    for (const std::string& path : paths_) TRY_VOID(read(path, visit));
    return {};
  }

  Result<void> read(const std::string& path, const Visit& visit) {
    TRY(const auto file, files_.open(path, io::OpenMode::read_only));
    const auto first = log::parse_segment_file_name(io::base_name(path));
    if (!first) return fail(ErrorCode::INVALID_REQUEST, "{} has no offset in its name. Keep the broker's name.", path);
    if (*first < next_offset_) {
      return fail(
          ErrorCode::INVALID_REQUEST,
          "{} begins at offset {}, but the file before it ends at {}. Name the files of one truncation, in order.",
          path, *first, next_offset_ - 1);
    }
    TRY(const uint64_t size, file->size());
    log::SegmentScanner scanner(*file, 0, size, *first, 0, INT64_MAX, log::ScanDepth::checksums);
    for (size_t noted = 0;;) {
      TRY(const auto batch, scanner.next());
      for (; noted < scanner.bad().size(); ++noted) {
        const log::BadBytes& bad = scanner.bad()[noted];
        damage_.push_back(
            fmt::format("Bytes {} to {} of {} are skipped: {}.", bad.position, bad.end - 1, path, bad.reason));
        intact_from_ = next_offset_;
      }
      if (!batch) return {};
      // The log still has the first part of a segment that was renamed whole.
      if (batch->last_offset() < *first) continue;
      next_offset_ = batch->next_offset();
      Bytes bytes(batch->size());  // The scanner has only the header of a message in an old format.
      TRY_VOID(file->read_at(scanner.position(), bytes));
      TRY_VOID(read_batch(bytes, *first, visit));
    }
  }

  static Result<void> read_batch(BytesView bytes, int64_t first_offset, const Visit& visit) {
    record::LogReader reader(bytes);
    TRY(bool has_more, reader.next_batch());
    for (record::Record record; has_more;) {
      TRY(has_more, reader.next(record));
      if (has_more && record.offset >= first_offset) TRY_VOID(visit(reader.batch(), record));
    }
    return {};
  }

  io::FileSystem& files_;
  std::vector<std::string> paths_;
  std::set<int64_t> committed_;  // base offsets
  std::vector<std::string> damage_;
  int64_t next_offset_ = 0;
  int64_t intact_from_ = 0;
  int64_t left_out_ = 0;
};

Result<void> list_truncated(TruncatedRecords& records, Environment& environment) {
  const auto text = [](std::optional<BytesView> bytes) {
    return bytes ? fmt::format("{:?}", as_text(*bytes)) : "null";
  };
  return records.for_each([&](const record::BatchView& /*batch*/, const record::Record& record) {
    environment.out << fmt::format("offset: {} timestamp: {} key: {} value: {}\n", record.offset, record.timestamp,
                                   text(record.key), text(record.value));
    return Result<void>{};
  });
}

Result<void> produce_truncated(TruncatedRecords& records, const Parsed& parsed, Environment& environment) {
  const int64_t partition = parsed.integer("partition", -1);
  if (!parsed.has("bootstrap-server") || !parsed.has("topic") || partition < 0)
    return parsed.usage("to produce, give --bootstrap-server, --topic and a --partition from 0 on");
  const auto path = parsed.find("command-config");
  TRY(ConfigMap properties, path ? read_properties_file(*path) : ConfigMap());
  properties["bootstrap.servers"] = parsed.find("bootstrap-server").value_or("");
  properties.erase("acks");  // an application's acks=0 would count a refused record as acknowledged
  TRY_VOID(refuse_transactions(properties));
  TRY(ProducerSettings settings, read_producer_settings(properties));
  const std::string topic = parsed.find("topic").value_or("");
  int64_t acknowledged = 0;
  Result<void> outcome;
  Producer producer(std::move(settings), topic, surroundings_of(environment),
                    [&](int32_t /*partition*/, const OutgoingBatch& batch) {
                      if (batch.error.code == ErrorCode::NONE) acknowledged += batch.view().records_count();
                      else if (outcome) outcome = unexpected(batch.error);
                    });
  const auto sent = records.for_each([&](const auto& /*batch*/, const record::Record& record) -> Result<void> {
    TRY_VOID(outcome);
    if (must_stop(environment)) return fail(ErrorCode::REQUEST_TIMED_OUT, "Interrupted at offset {}.", record.offset);
    return producer.send({record.timestamp, record.key, record.value, record.headers()}, partition);
  });
  producer.flush();
  say(environment, fmt::format("Produced {} records to {}-{}.", acknowledged, topic, partition));
  return outcome ? sent : outcome;
}

Result<void> resend(const Parsed& parsed, Environment& environment) {
  TruncatedRecords records(environment.files, parsed.positionals);
  TRY_VOID(records.find_commits());
  for (const std::string& line : records.damage()) environment.err << line << "\n";
  const bool produces = parsed.has("bootstrap-server") || parsed.has("topic") || parsed.has("partition");
  TRY_VOID(produces ? produce_truncated(records, parsed, environment) : list_truncated(records, environment));
  if (records.left_out() > 0)
    environment.err << fmt::format("Left out {} records of transactions without a commit.\n", records.left_out());
  return {};
}

}  // namespace

int run_resend(Parsed& parsed, Environment& environment) { return run_tool(parsed, environment, resend); }

ToolSpec resend_spec() {
  return {.program = "castellan resend",
          .purpose =
              "Lists the records that a replica has truncated. With --topic and --partition, it produces them again "
              "with their "
              "keys, headers and timestamps. Records of uncommitted transactions are omitted.",
          .commands = {{.options = {{.name = "--bootstrap-server",
                                     .value = "BOOTSTRAP_SERVER",
                                     .help = "The addresses of one or more brokers."},
                                    {.name = "--topic", .value = "TOPIC", .help = "The topic to produce to."},
                                    {.name = "--partition",
                                     .value = "PARTITION",
                                     .type = Option::Type::int32,
                                     .help = "The partition to produce to."},
                                    {.name = "--command-config",
                                     .value = "COMMAND_CONFIG",
                                     .help = "A file with Java producer properties."}},
                        .positional = "FILE",
                        .positional_help = "The .truncated files of one truncation, in the order of their names."}},
          .native = {
              .takes_address = with("--topic --partition"),
              .examples = {{"List the records of a truncation", "castellan resend records.truncated"},
                           {"Produce them again", "castellan resend records.truncated --topic orders --partition 0"}}}};
}

}  // namespace castellan::cli::records
