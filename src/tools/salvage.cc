// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan salvage [--yes] FOLDER...`: gives up the damaged batches of partitions while their node is down
// (log/integrity/salvage.h, doc/operations/recovery.md).

#include "log/integrity/salvage.h"

#include <filesystem>

#include "log/directory/directory.h"
#include "tools/arguments/parsed.h"
#include "tools/tools.h"

namespace castellan::cli {

namespace {

Result<log::SalvageReport> salvage_folder(const std::string& given, bool apply, Environment& environment) {
  auto& files = environment.files;
  std::error_code ignored;
  std::string folder = std::filesystem::absolute(given, ignored).lexically_normal().string();
  if (folder.size() > 1 && folder.ends_with('/')) folder.pop_back();
  const auto name = log::parse_folder_name(io::base_name(folder));
  if (!name || name->kind != log::FolderKind::live || !files.is_directory(folder) ||
      !files.exists(io::join(io::parent(folder), log::meta_properties_name))) {
    return fail(ErrorCode::INVALID_REQUEST, "{} is not a partition's folder; name one like LOG_DIR/TOPIC-0", given);
  }
  if (name->partition.topic == "__cluster_metadata") {
    return fail(ErrorCode::INVALID_REQUEST,
                "{} is the metadata log, which cannot skip records; see castellan quorum recover", given);
  }
  TRY(const auto lock, log::lock_directory(files, io::parent(folder)));
  TRY(const auto directory, log::LogDirectory::open(files, io::parent(folder)));
  return log::salvage(files, folder, directory->open_options(name->partition, environment.clock.wall()), apply);
}

}  // namespace

ToolSpec salvage_spec() {
  return {
      .program = "castellan salvage",
      .purpose =
          "Discards the corrupt batches of a partition that no other replica can repair, so that the remaining records "
          "can be read. The node must be stopped.",
      .commands = {{.name = "",
                    .help = "",
                    .options = {{.name = "--yes",
                                 .help = "Discards the corrupt batches. Without this option they are only listed."}},
                    .positional = "FOLDER",
                    .positional_help = "A partition's folder, such as /var/lib/kafka/__consumer_offsets-7."}},
      .native = {.examples = {{"List the corrupt batches of a partition on a stopped node",
                               "castellan salvage data/orders-0"}}}};
}

int run_salvage(Parsed& parsed, Environment& environment) {
  const bool apply = parsed.has("yes");
  bool damage_left = false;
  for (const std::string& folder : parsed.positionals) {
    const auto report = salvage_folder(folder, apply, environment);
    if (!report) return end_with(1, fmt::format("castellan salvage: {}\n", report.error().message), environment);
    for (const std::string& warning : report->warnings) environment.err << warning << "\n";
    if (report->damage.empty()) environment.out << fmt::format("{} is not damaged.\n", folder);
    for (const log::DamagedRange& range : report->damage) {
      environment.out << range.text() << "\n";
      if (apply)
        environment.out << fmt::format("  Given up. The bytes are kept in {}.\n", log::damaged_bytes_path(range));
    }
    for (const log::UnknownOutcome& outcome : report->unknown_outcomes) environment.out << outcome.text() << "\n";
    damage_left |= !apply && !report->damage.empty();
  }
  if (!damage_left) return 0;
  return end_with(1, "Nothing was given up. If no other replica has these offsets, run again with --yes.\n",
                  environment);
}

}  // namespace castellan::cli
