// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `castellan metadata-shell`, kafka-metadata-shell.sh: a look around in the cluster's metadata as a file has it, a snapshot or a segment of the metadata log.
// doc/reference/tools/metadata-shell.md.

#include <sys/ioctl.h>
#include <unistd.h>

#include <iostream>

#include "tools/dump_log/batch_file.h"
#include "tools/shell/image_tree.h"
#include "tools/shell/shell.h"
#include "tools/terminal.h"
#include "tools/tools.h"
#include "metadata/image/apply.h"
#include "protocol/record/reader.h"

namespace castellan::cli {
namespace {

constexpr const char* shell_usage = "usage: kafka-metadata-shell [-h] [--json] --snapshot SNAPSHOT [command ...]\n";

struct Arguments {
  std::string snapshot;
  std::vector<std::string> command;
  bool json = false;
  std::optional<int> exit_code;  // say the usage and end
};

Arguments parse(std::span<const std::string> given) {
  Arguments arguments;
  for (size_t i = 0; i < given.size(); ++i) {
    const std::string& word = given[i];
    if (word == "-h" || word == "--help") {
      arguments.exit_code = 0;
    } else if (word == "--json") {
      arguments.json = true;
    } else if (word == "-s" || word == "--snapshot") {
      if (++i < given.size()) arguments.snapshot = given[i];
    } else if (word.starts_with("--snapshot=")) {
      arguments.snapshot = word.substr(11);
    } else if (word.starts_with("-") && arguments.command.empty()) {
      arguments.exit_code = 1;
    } else {
      arguments.command.push_back(word);
    }
  }
  if (arguments.snapshot.empty() && !arguments.exit_code) arguments.exit_code = 1;
  return arguments;
}

// What a file alone can say: changes of things that came before it are passed over, and so is what cannot be read; both are counted.
Result<image::Image> read_metadata(io::FileSystem& files, const std::string& path, size_t& passed_over) {
  TRY(BatchFile file, BatchFile::open(files, path));
  image::Replay replay;
  for (uint64_t position = 0;;) {
    TRY(const auto bytes, file.at(position, file.size()));
    if (!bytes) break;
    const record::BatchView batch(*bytes);
    position += bytes->size();
    if (batch.is_control()) continue;
    record::RecordReader records(batch);
    record::Record record;
    while (true) {
      TRY(const bool more, records.next(record));
      if (!more) break;
      const auto decoded = image::decode_metadata_record(record.value.value_or(BytesView()));
      if (!decoded || !replay.apply(*decoded, Offset{record.offset})) ++passed_over;
    }
    replay.set_provenance(Epoch{batch.leader_epoch()}, WallTime{batch.max_timestamp()});
  }
  return replay.stable();
}

size_t screen_width() {
  winsize size{};
  return ::isatty(STDOUT_FILENO) && ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

void talk(Shell& shell, std::ostream& out) {
  out << "[ Kafka Metadata Shell ]\n>> " << std::flush;
  for (std::string line; std::getline(std::cin, line);) {
    shell.run_line(line);
    if (shell.ended() || !out) return;
    out << ">> " << std::flush;
  }
  out << "\n";
}

}  // namespace

Manual metadata_shell_manual() {
  return {"Shows the cluster's metadata as it is in a file: a snapshot (.checkpoint), or a segment of the metadata log.\n"
          "Runs a command (ls, cat, tree, find); without one it asks for commands until exit.",
          {{.entries = {{"--snapshot", "-s", "SNAPSHOT", "the file"}, {"--json", "", "", "prints what the command finds as one JSON array"}}, .positional = "[command ...]"}}};
}

int run_metadata_shell(std::span<const std::string> given, Environment& environment) {
  on_interrupt_say("Nothing was changed.");
  const Arguments arguments = parse(given);
  if (arguments.exit_code) return end_with(*arguments.exit_code, shell_usage + entries_text(metadata_shell_manual()), environment);
  // A node that runs may clean the file away while it is read.
  const std::string lock_path = io::join(io::parent(io::parent(arguments.snapshot)), ".lock");
  Result<std::unique_ptr<io::FileLock>> lock(nullptr);
  if (environment.files.exists(lock_path)) lock = environment.files.lock(lock_path);
  if (!lock) {
    environment.err << fmt::format("Error: {}. No broker or controller may use the directory meanwhile: stop it, or copy the file elsewhere.\n", lock.error().message);
    return 1;
  }
  size_t passed_over = 0;
  const auto image = read_metadata(environment.files, arguments.snapshot, passed_over);
  if (!image) {
    environment.err << fmt::format("Error: {}: {}\n", arguments.snapshot, image.error().message);
    return 1;
  }
  if (passed_over > 0) environment.err << fmt::format("{} records of {} change what came before it, or cannot be read: they are passed over\n", passed_over, arguments.snapshot);
  if (arguments.json) {
    const auto rows = Shell(metadata_tree(*image), environment.out).as_json(arguments.command);
    return end_with(rows ? 0 : 1, (rows ? rows->text() : rows.error().message) + "\n", environment);
  }
  if (!arguments.command.empty()) {
    Shell(metadata_tree(*image), environment.out).run(arguments.command);
    return 0;
  }
  Shell shell(metadata_tree(*image), environment.out, true, screen_width());
  talk(shell, environment.out);
  return 0;
}

}  // namespace castellan::cli
