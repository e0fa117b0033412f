// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-transactions.

#include <algorithm>

#include "client/admin/groups.h"
#include "client/admin/topics.h"
#include "client/admin/transactions.h"
#include "tools/admin/table.h"
#include "tools/admin/transaction_repair.h"
#include "tools/version.h"

namespace castellan::cli::admin {
namespace {

constexpr Table::Layout with_tabs{"", "\t", "\t"};
constexpr int64_t minute_ms = 60'000;

std::string transactions_version_for(std::span<const std::string> arguments) {
  const bool asks = !arguments.empty() && (arguments[0] == "-v" || arguments[0] == "--version");
  return asks ? std::string(kafka_version) : "";
}

constexpr Option transactions_connection[] = {
    {.name = "--bootstrap-server",
     .value = "BOOTSTRAP_SERVER",
     .required = true,
     .help = "The addresses of one or more brokers: host:port,..."},
    {.name = "--command-config", .value = "COMMAND_CONFIG", .help = "A file with Java client properties."}};

std::unexpected<Error> failed_to(std::string_view what, const Error& error) {
  return mistake("Failed to {}: {}", what, error.message);
}

// The parser has seen that it is one.
int64_t number_of(const Invocation& run, FlagName flag, int64_t otherwise = -1) {
  return *run.given.long_number(flag, otherwise);
}

Partition named_partition(const Invocation& run) {
  return {run.value("topic"), static_cast<int32_t>(number_of(run, "partition"))};
}

Result<std::vector<ProducerState>> producers_of(Invocation& run, const Partition& partition) {
  const auto broker =
      run.has("broker-id") ? std::optional(static_cast<int32_t>(number_of(run, "broker-id"))) : std::nullopt;
  auto producers = describe_producers(run.admin(), partition, broker);
  if (producers) return producers;
  return failed_to(fmt::format("describe producers for partition {} on {}", partition.text(),
                               broker ? "broker " + run.value("broker-id") : "leader"),
                   producers.error());
}

Result<void> print_transactions(Invocation& run) {
  wire::ListTransactionsRequest filter{.duration_filter = number_of(run, "duration-filter")};
  if (!run.value("transactional-id-pattern").empty())
    filter.transactional_id_pattern = run.value("transactional-id-pattern");
  const auto all = list_transactions(run.admin(), filter);
  if (!all) return failed_to("list transactions", all.error());
  TRY(const Ids brokers, run.admin().node_ids());
  Table table{{"TransactionalId"}, {"Coordinator"}, {"ProducerId"}, {"TransactionState"}};
  for (const int32_t broker : hash_order(brokers)) {
    for (const TransactionListing& one : *all) {
      if (one.coordinator == broker) table.add({one.id, one.coordinator, one.producer_id, one.state});
    }
  }
  table.print(run, with_tabs);
  return {};
}

Result<void> print_transaction(Invocation& run) {
  const std::string id = run.value("transactional-id");
  const auto found = describe_transaction(run.admin(), id);
  if (!found) return failed_to(fmt::format("describe transaction state of transactional-id `{}`", id), found.error());
  const auto start = if_known(found->transaction_start_time_ms);
  const auto duration = start ? std::optional(run.environment.clock.wall().milliseconds - *start) : std::nullopt;
  const Partitions partitions = hash_order(partitions_of(*found));
  Json listed = Json::array();
  for (const Partition& partition : partitions) listed.add(json_of(partition));
  Table table{{"CoordinatorId"},
              {"TransactionalId"},
              {"ProducerId"},
              {"ProducerEpoch"},
              {"TransactionState"},
              {"TransactionTimeoutMs"},
              {"CurrentTransactionStartTimeMs"},
              {"TransactionDurationMs"},
              {"TopicPartitions"}};
  table.add({run.admin().responder().id,
             id,
             found->producer_id,
             found->producer_epoch,
             found->transaction_state,
             found->transaction_timeout_ms,
             {start, "None"},
             {duration, "None"},
             {joined(partitions), listed}});
  table.print(run, with_tabs);
  return {};
}

Result<void> print_producers(Invocation& run) {
  TRY(const auto producers, producers_of(run, named_partition(run)));
  Table table{{"ProducerId"},   {"ProducerEpoch"}, {"LatestCoordinatorEpoch"},
              {"LastSequence"}, {"LastTimestamp"}, {"CurrentTransactionStartOffset"}};
  for (const ProducerState& one : producers) {
    table.add({one.producer_id,
               one.producer_epoch,
               one.coordinator_epoch,
               one.last_sequence,
               one.last_timestamp,
               {if_known(one.current_txn_start_offset), "None"}});
  }
  table.print(run, with_tabs);
  return {};
}

Result<ProducerState> producer_to_abort(Invocation& run, const Partition& partition) {
  if (run.has("start-offset")) {
    TRY(const auto producers, producers_of(run, partition));
    for (const ProducerState& one : producers) {
      if (if_known(one.current_txn_start_offset) == number_of(run, "start-offset")) return one;
    }
    return mistake("Could not find any open transactions starting at offset {} on partition {}",
                   run.value("start-offset"), partition.text());
  }
  if (!run.has("producer-id")) {
    return mistake(
        "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with "
        "--producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)");
  }
  for (const FlagName flag : FlagNames{"producer-epoch", "coordinator-epoch"}) {
    if (!run.has(flag)) return mistake("Missing required argument --{}", flag);
  }
  const int64_t epoch = number_of(run, "producer-epoch");
  if (!std::in_range<int16_t>(epoch))
    return mistake("argument --producer-epoch: could not convert '{}' to Short", epoch);
  return ProducerState{.producer_id = number_of(run, "producer-id"),
                       .producer_epoch = static_cast<int32_t>(epoch),
                       .coordinator_epoch = static_cast<int32_t>(number_of(run, "coordinator-epoch"))};
}

Result<void> abort_named(Invocation& run) {
  const Partition partition = named_partition(run);
  TRY(ProducerState producer, producer_to_abort(run, partition));
  producer.coordinator_epoch = std::max(producer.coordinator_epoch, 0);
  const auto done = abort_transaction(run.admin(), partition, producer);
  if (!done) return failed_to("abort transaction " + abort_text(partition, producer), done.error());
  if (run.is_native())
    run.print("Aborted the transaction of producer {} in {}.\n", producer.producer_id, partition.text());
  return {};
}

Result<Partitions> partitions_to_search(Invocation& run) {
  if (!run.has("topic") && !run.has("broker-id"))
    return mistake(
        "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search");
  if (run.has("partition") && !run.has("topic"))
    return mistake("The --partition argument requires --topic to be provided");
  if (run.has("partition")) return Partitions{named_partition(run)};
  TRY(const Topics topics, run.has("topic") ? some_topics(run.admin(), {run.value("topic")}) : all_topics(run.admin()));
  if (const auto found = topics.all_found(); !found)
    return failed_to(fmt::format("describe {} topics", topics.names.size()), found.error());
  Partitions partitions;
  for (const auto& [name, topic] : topics.by_name) {
    for (const auto& [index, state] : topic.partitions) {
      if (!run.has("broker-id") || contains(state.replicas, static_cast<int32_t>(number_of(run, "broker-id"))))
        partitions.push_back({name, index});
    }
  }
  return partitions;
}

Result<bool> coordinator_knows(Admin& admin, const Partition& partition, int64_t producer_id) {
  TRY(const auto listed, list_transactions(admin, {.producer_id_filters = {producer_id}}));
  if (listed.empty()) return false;
  const auto found = describe_transaction(admin, listed.front().id);
  if (found) return std::ranges::count(partitions_of(*found), partition) > 0;
  if (found.error().code == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) return false;
  return unexpected(found.error());
}

Result<void> find_hanging(Invocation& run) {
  TRY(const Partitions partitions, partitions_to_search(run));
  Table table{{"Topic"},       {"Partition"},     {"ProducerId"},   {"ProducerEpoch"}, {"CoordinatorEpoch"},
              {"StartOffset"}, {"LastTimestamp"}, {"Duration(min)"}};
  size_t searched = 0;
  for (const Partition& partition : partitions) {
    run.progress.show(fmt::format("Partition {} of {}", ++searched, partitions.size()));
    TRY(const auto producers, producers_of(run, partition));
    for (const ProducerState& one : producers) {
      const int64_t age = run.environment.clock.wall().milliseconds - one.last_timestamp;
      if (one.current_txn_start_offset < 0 || age <= number_of(run, "max-transaction-timeout", 15) * minute_ms)
        continue;
      TRY(const bool known, coordinator_knows(run.admin(), partition, one.producer_id));
      if (!known)
        table.add({partition.topic, partition.index, one.producer_id, one.producer_epoch, one.coordinator_epoch,
                   one.current_txn_start_offset, one.last_timestamp, age / minute_ms});
    }
  }
  table.print(run, with_tabs);
  return {};
}

Result<void> act_on_transactions(Invocation& run, std::string_view command) {
  on_interrupt_say("Nothing was changed.");
  TRY_VOID(run.prepare_admin());
  if (command == "list") return print_transactions(run);
  if (command == "describe") return print_transaction(run);
  if (command == "describe-producers") return print_producers(run);
  if (command == "find-hanging") return find_hanging(run);
  if (command == "repair") return repair_transactions(run);
  on_interrupt_say("If the request was sent, the transaction is still aborted.");
  if (command == "abort") return abort_named(run);
  const auto done = fence_producer(run.admin(), run.value("transactionalId"));
  if (done && run.is_native()) run.print("Fenced the producer of {}.\n", run.for_output(run.value("transactionalId")));
  return done ? done
              : failed_to(fmt::format("force terminate transactionalId `{}`", run.value("transactionalId")),
                          done.error());
}

}  // namespace

ToolSpec transactions_spec() {
  const auto required = [](Option option) {
    option.required = true;
    return option;
  };
  const Option topic = {.name = "--topic", .value = "TOPIC", .help = "The topic."},
               partition = {.name = "--partition",
                            .value = "PARTITION",
                            .type = Option::Type::int32,
                            .help = "The partition number."};
  const Option broker = {.name = "--broker-id",
                         .value = "BROKER_ID",
                         .type = Option::Type::int32,
                         .help = "Queries the replicas on this broker instead of the leaders."};
  std::vector<Command> commands{
      {"list",
       "Lists transactional ids and their states.",
       {{.name = "--duration-filter",
         .value = "DURATION_FILTER",
         .type = Option::Type::int64,
         .help = "Lists only transactions that have been open for more than this many milliseconds."},
        {.name = "--transactional-id-pattern",
         .value = "TRANSACTIONAL_ID_PATTERN",
         .help = "Lists only ids that match this regular expression."},
        json_option}},
      {"describe",
       "Shows one transaction.",
       {{.name = "--transactional-id", .value = "TRANSACTIONAL_ID", .required = true, .help = "The transactional id."},
        json_option}},
      {"describe-producers",
       "Shows the active producers of a partition.",
       {broker, required(topic), required(partition), json_option}},
      {"abort",
       "Aborts a hanging transaction in one partition.",
       {required(topic),
        required(partition),
        {.name = "--start-offset",
         .value = "START_OFFSET",
         .type = Option::Type::int64,
         .help = "The first offset of the transaction."},
        {.name = "--producer-id",
         .value = "PRODUCER_ID",
         .type = Option::Type::int64,
         .help = "The producer id, instead of --start-offset. Requires both epochs."},
        {.name = "--producer-epoch",
         .value = "PRODUCER_EPOCH",
         .type = Option::Type::int32,
         .help = "The producer epoch. Requires --producer-id."},
        {.name = "--coordinator-epoch",
         .value = "COORDINATOR_EPOCH",
         .type = Option::Type::int32,
         .help = "The coordinator epoch. Requires --producer-id."}}},
      {"find-hanging",
       "Finds transactions that are open in a partition but not at their coordinator.",
       {broker,
        {.name = "--max-transaction-timeout",
         .value = "MAX_TRANSACTION_TIMEOUT",
         .type = Option::Type::int32,
         .help = "The age in minutes from which a transaction is checked. Default: 15."},
        topic,
        partition,
        json_option}},
      {"forceTerminateTransaction",
       "Fences a producer and aborts its open transaction.",
       {{.name = "--transactionalId", .value = "TRANSACTIONALID", .required = true, .help = "The transactional id."}}}};
  commands.push_back({.name = "repair",
                      .help = "Ends every open transaction, and makes the coordinators' producer epochs fit the "
                              "partitions. Run it after a restore from snapshots, before any producer starts.",
                      .options = {{.name = "--yes", .help = "Does it. Without this option, nothing is changed."}},
                      .is_own = true});
  for (Command& command : commands)
    command.options.insert(command.options.begin(), std::begin(transactions_connection),
                           std::end(transactions_connection));
  return {
      .program = "kafka-transactions.sh",
      .purpose = "Shows transactions and producers. Finds and aborts hanging transactions.",
      .commands = std::move(commands),
      .script = {.connection_may_precede_command = true, .help_exit_code = 1, .version_for = transactions_version_for},
      .native = {.changes_cluster = without("list describe describe-producers find-hanging"),
                 .examples = {
                     {"List all transactions", "castellan transactions list"},
                     {"Find hanging transactions on broker 1", "castellan transactions find-hanging --broker-id 1"}}}};
}

int run_transactions(Parsed& parsed, Environment& environment) {
  Invocation run(parsed, environment);
  return run.end(act_on_transactions(run, parsed.command));
}

}  // namespace castellan::cli::admin
