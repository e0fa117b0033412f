// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/topic_changes.h"

#include <functional>

#include "client/admin/offsets.h"
#include "protocol/wire/messages/create_partitions_request.h"
#include "protocol/wire/messages/create_partitions_response.h"

namespace castellan::cli::admin {
namespace {

// Changes one topic at a time, so that the output says exactly which have changed. `change` returns the line to print.
// It continues after an error, except after a timeout, which the next topic would have too.
Result<void> change_each(Invocation& run, const Names& names,
                         const std::function<Result<std::string>(const std::string&)>& change) {
  for (const std::string& name : names) {
    const auto changed = change(name);
    if (changed) {
      run.print("{}\n", *changed);
      continue;
    }
    if (changed.error().code == ErrorCode::REQUEST_TIMED_OUT)
      return fail(ErrorCode::REQUEST_TIMED_OUT, "Stopped at topic {}: {}", name, changed.error().message);
    run.warn("Topic {}: {}\n", name, run.explained(changed.error()));
    run.note_failure();
  }
  return {};
}

Result<void> add_partitions(Admin& admin, const Topics& all, const Names& names, int32_t count,
                            const std::vector<Ids>& assignment) {
  if (names.empty()) return {};
  wire::CreatePartitionsRequest request{.timeout_ms = admin.timeout_ms()};
  for (const std::string& name : hash_order(names)) {
    request.topics.push_back({name, count, std::nullopt});
    if (assignment.empty()) continue;
    auto& added = request.topics.back().assignments.emplace();
    for (size_t i = all.by_name.at(name).partitions.size(); i < assignment.size(); ++i)
      added.push_back({assignment[i]});
  }
  TRY(const auto response,
      admin.ask<wire::CreatePartitionsResponse>("createPartitions", Route::broker(), request,
                                                [](const auto& response) { return first_code(response.results); }));
  TRY_VOID(each_outcome(response.results));
  until_topics_known(admin, names, [&](const Topic& shown) { return std::ssize(shown.partitions) >= count; });
  return {};
}

Result<void> delete_all_records(Admin& admin, const Partitions& partitions) {
  Offsets before;
  for (const Partition& partition : partitions) before[partition] = time_latest;
  Partitions failed;
  Error error{ErrorCode::NONE};
  for (const auto& [partition, start] : delete_records(admin, before)) {
    if (start) continue;
    failed.push_back(partition);
    error = start.error();
  }
  if (failed.empty()) return {};
  if (error.code == ErrorCode::POLICY_VIOLATION)
    return mistake("Its records cannot be deleted, because its cleanup.policy does not include 'delete'.");
  if (failed.size() == partitions.size()) return unexpected(error);
  return fail(error, "The records of {} were not deleted: {}", joined(failed, ", "), error.message);
}

}  // namespace

Result<void> grow_topics(Invocation& run, const Topics& all, const Names& names, const std::vector<Ids>& assignment) {
  TRY(const int32_t count, run.given.number("partitions", 0));
  if (!run.is_native()) return add_partitions(run.admin(), all, names, count, assignment);
  return change_each(run, names, [&](const std::string& name) -> Result<std::string> {
    TRY_VOID(add_partitions(run.admin(), all, {name}, count, assignment));
    return fmt::format("Topic {} now has {} partitions.", name, count);
  });
}

Result<void> delete_chosen_topics(Invocation& run, const Names& names) {
  if (!run.is_native()) return delete_topics(run.admin(), names);
  return change_each(run, names, [&](const std::string& name) -> Result<std::string> {
    TRY_VOID(delete_topics(run.admin(), {name}));
    return fmt::format("Deleted topic {}.", name);
  });
}

Result<void> empty_topics(Invocation& run, const Topics& all, const Names& names) {
  return change_each(run, names, [&](const std::string& name) -> Result<std::string> {
    TRY_VOID(delete_all_records(run.admin(), all.partitions_of(name)));
    return fmt::format("Emptied topic {}.", name);
  });
}

}  // namespace castellan::cli::admin
