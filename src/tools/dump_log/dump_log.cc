// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan dump-log`, kafka-dump-log.sh: what is in the files of a log, whoever wrote them. A file that cannot be read does not keep it from the
// others (doc/reference/tools/dump-log.md).

#include <ostream>

#include "tools/dump_log/dump.h"
#include "tools/arguments/parsed.h"
#include "tools/terminal.h"
#include "tools/tools.h"

namespace castellan::cli {
namespace {

constexpr std::string_view string_decoder = "org.apache.kafka.tools.api.StringDecoder";

// The first that is given, in this order, counts.
Result<std::unique_ptr<RecordDecoder>> decoder_of(const Parsed& given) {
  if (given.has("offsets-decoder")) return make_coordinator_decoder("__consumer_offsets");
  if (given.has("transaction-log-decoder")) return make_coordinator_decoder("__transaction_state");
  if (given.has("cluster-metadata-decoder")) return make_metadata_decoder();
  if (given.has("remote-log-metadata-decoder")) return make_remote_metadata_decoder();
  if (given.has("share-group-state-decoder")) return make_coordinator_decoder("__share_group_state");
  return make_class_decoder(given.value("key-decoder-class", string_decoder), given.value("value-decoder-class", string_decoder));
}

Result<DumpSettings> settings_of(const Parsed& given) {
  constexpr FlagName with_contents[] = {"print-data-log", "offsets-decoder", "transaction-log-decoder", "cluster-metadata-decoder", "remote-log-metadata-decoder",
                                                "share-group-state-decoder", "key-decoder-class", "value-decoder-class"};
  DumpSettings settings{.contents = std::ranges::any_of(with_contents, [&](FlagName flag) { return given.has(flag); }),
                        .skip_record_metadata = given.has("skip-record-metadata"),
                        .verify_only = given.has("verify-index-only"),
                        .sanity_only = given.has("index-sanity-check")};
  settings.records = settings.contents || given.has("deep-iteration");
  TRY(settings.max_bytes, given.number("max-bytes", settings.max_bytes));
  TRY(settings.max_message_bytes, given.number("max-message-size", settings.max_message_bytes));
  return settings;
}

// False when something in the file could not be read.
Result<bool> dump_file(const std::string& path, const DumpSettings& settings, const RecordDecoder& decoder, Environment& environment, Findings& findings) {
  const auto done = [](Result<void> result) { return result ? Result<bool>(true) : unexpected(std::move(result).error()); };
  const std::string name = io::base_name(path);
  const std::string suffix = name.substr(std::min(name.rfind('.'), name.size()));
  if (suffix == ".log" || suffix == ".checkpoint") return dump_batches(path, settings, decoder, environment, findings);
  if (suffix == ".index") return done(dump_offset_index(path, settings, environment, findings));
  if (suffix == ".timeindex") return done(dump_time_index(path, settings, environment, findings));
  if (suffix == ".txnindex") return done(dump_transaction_index(path, settings, environment));
  if (suffix == ".snapshot") return done(dump_producer_snapshot(path, settings, environment, findings));
  environment.err << "Ignoring unknown file " << path << "\n";
  return true;
}

}  // namespace

void DumpSettings::print(const Json& row) const {
  if (json) *json << row.text() << "\n";
}

ToolSpec dump_log_spec() {
  return {.program = "kafka-dump-log", .purpose = "Prints the contents of log segments, indexes and producer snapshots.\nUse it to inspect a corrupt segment or the cluster's metadata log.", .dialect = Dialect::joptsimple, .commands = {{.options = {{.name = "--files", .value = "file1,file2,...", .required = true, .help = "A comma-separated list of the files to print."},
       {.name = "--print-data-log", .help = "Also prints the keys and values of records. Every decoder option implies it."},
       {.name = "--deep-iteration", .help = "Prints each record as well as each batch."},
       {.name = "--skip-record-metadata", .help = "Prints only keys and values, and omits control records."},
       {.name = "--cluster-metadata-decoder", .help = "Decodes the records of the metadata log, __cluster_metadata."},
       {.name = "--offsets-decoder", .help = "Decodes the records of __consumer_offsets."},
       {.name = "--transaction-log-decoder", .help = "Decodes the records of __transaction_state."},
       {.name = "--share-group-state-decoder", .help = "Decodes the records of __share_group_state."},
       {.name = "--remote-log-metadata-decoder", .help = "Decodes the records of __remote_log_metadata."},
       {.name = "--key-decoder-class", .value = "class", .value_optional = true, .help = "The decoder for keys: StringDecoder, IntegerDecoder, LongDecoder or DefaultDecoder. Default: StringDecoder."},
       {.name = "--value-decoder-class", .value = "class", .value_optional = true, .help = "The decoder for values, with the same choices."},
       {.name = "--json", .help = "Prints each batch, record and index entry as one line of JSON."},
       {.name = "--max-bytes", .value = "size", .help = "Reads at most this many bytes of each .log file."},
       {.name = "--verify-index-only", .help = "Verifies indexes against their logs without printing their entries."},
       {.name = "--index-sanity-check", .help = "Runs only the index checks that a server runs when it starts."},
       {.name = "--max-message-size", .value = "size", .help = "The size of the largest batch that an index may point to. Default: 5242880."}}}}, .native = {.examples = {{"Print the records of a segment",
                     "castellan dump-log --files orders-0/00000000000000000000.log --print-data-log"}}}};
}

int run_dump_log(Parsed& parsed, Environment& environment) {
  on_interrupt_say("Nothing was changed.");
  const Parsed& given = parsed;
  auto settings = settings_of(given);
  const auto decoder = decoder_of(given);
  if (!settings || !decoder) {
    environment.err << (settings ? decoder.error() : settings.error()).message << "\n";
    return 1;
  }
  std::ostream nowhere(nullptr);
  if (given.has("json")) settings->json = &environment.out;
  Environment for_text{environment.files, environment.clock, environment.entropy, settings->json ? nowhere : environment.out, environment.err, environment.reporter};
  Findings findings;
  bool whole = true;
  std::string_view left = given.given.at("files").back();
  while (!left.empty()) {
    const size_t comma = std::min(left.find(','), left.size());
    const std::string path(left.substr(0, comma));
    left.remove_prefix(std::min(comma + 1, left.size()));
    for_text.out << "Dumping " << path << "\n";
    const auto done = dump_file(path, *settings, **decoder, for_text, findings);
    if (!done) environment.err << done.error().message << "\n";
    whole = whole && done && *done;
  }
  findings.print(environment.err);
  return whole ? 0 : 1;
}

}  // namespace castellan::cli
