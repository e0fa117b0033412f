// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-delete-records. Under the name of Kafka's script, the exit code is 0 also when partitions fail.

#include "client/admin/offsets.h"
#include "tools/admin/invocation.h"

namespace castellan::cli::admin {
namespace {

Result<void> delete_listed_records(Invocation& run) {
  TRY(const JsonNode root, read_json_file(run.value("offset-json-file")));
  if (!root.find("partitions")) return mistake("Missing partitions field");
  TRY(const JsonNode* list, root.at("partitions", JsonNode::Kind::array));
  Partitions partitions;
  Offsets before;
  for (const JsonNode& node : list->children) {
    TRY(partitions.emplace_back(), partition_in(node));
    TRY(before[partitions.back()], node.long_at("offset"));
  }
  if (const auto twice = duplicates(partitions); !twice.empty())
    return mistake("Offset json file contains duplicate topic partitions: {}", joined(twice));
  run.print("Executing records delete operation\n");
  const OffsetResults results = delete_records(run.admin(), before);
  run.print("Records delete operation completed:\n");
  for (const Partition& partition : partitions) {
    if (const auto& start = results.at(partition))
      run.print("partition: {}\tlow_watermark: {}\n", partition.text(), *start);
    else run.print("partition: {}\terror: {}\n", partition.text(), run.text_of(start.error()));
    if (!results.at(partition)) run.exit_code = 1;
  }
  if (!run.admin().trouble().empty()) run.warn("WARN {}\n", run.admin().trouble());
  return {};
}

}  // namespace

AdminTool delete_records_tool() {
  static constexpr Option flags[] = {
      {.name = "--offset-json-file",
       .value = "file",
       .help = "REQUIRED: A file with the offsets: {\"version\": 1, \"partitions\": [{\"topic\": \"t\", \"partition\": "
               "0, \"offset\": 7}, ...]}. The offset -1 deletes all records."},
  };
  return {.program = "kafka-delete-records",
          .purpose = "Permanently deletes the records before an offset.",
          .flags = flags,
          .what_stays =
              "Completed deletions are not undone; kafka-get-offsets --time earliest shows where the partitions begin.",
          .check = [](Invocation& run) { return run.given.require({"bootstrap-server", "offset-json-file"}); },
          .act = delete_listed_records,
          .native = {.examples = {{"Delete the records before the offsets in a file",
                                   "castellan delete-records --offset-json-file offsets.json"}}}};
}

}  // namespace castellan::cli::admin
