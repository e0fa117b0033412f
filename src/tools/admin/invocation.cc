// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/admin/invocation.h"

#include <algorithm>
#include <ostream>

namespace castellan::cli::admin {
namespace {

ToolSpec admin_spec(const AdminTool& tool) {
  std::vector<Option> flags{
      {.name = "--bootstrap-server", .value = "host:port,...", .help = "The addresses of one or more brokers."},
      {.name = "--command-config",
       .value = "file",
       .help = "A file with Java client properties, such as security.protocol, ssl.*, sasl.* and timeouts."},
  };
  if (tool.controllers)
    flags.push_back({.name = "--bootstrap-controller",
                     .value = "host:port,...",
                     .help = "The addresses of one or more controllers, instead of brokers."});
  flags.insert(flags.end(), tool.flags.begin(), tool.flags.end());
  if (!tool.looking.empty()) flags.push_back({.name = "--json", .help = "Prints the result as one JSON array."});
  return {.program = tool.program,
          .purpose = tool.purpose,
          .dialect = Dialect::joptsimple,
          .commands = {{.options = std::move(flags)}},
          .native = tool.native};
}

}  // namespace

Invocation::Invocation(Parsed values, Environment& world) : given(std::move(values)), environment(world) {}

Names Invocation::list(FlagName flag) const {
  Names items = split(joined(given.values(flag)), ',');
  std::erase(items, "");
  return items;
}

Result<void> Invocation::prepare_admin() {
  config::ConfigMap properties = overrides;
  if (has("command-config")) {
    TRY(auto read, read_properties_file(value("command-config")));
    properties.merge(read);
  }
  properties.merge(defaults);
  const auto flag = has("bootstrap-controller") ? FlagName("bootstrap-controller") : FlagName("bootstrap-server");
  auto options = cluster_options("--" + std::string(flag), value(flag), properties, "adminclient-1", is_native());
  if (!options) return mistake("Failed to create new KafkaAdminClient: {}", options.error().message);
  admin_ = std::make_unique<Admin>(std::move(*options));
  return {};
}

Result<void> Invocation::accept_old_config_option(FlagName flag) {
  TRY_VOID(given.exclude(flag, {"command-config"}));
  if (!has(flag)) return {};
  print("Option --{} has been deprecated and will be removed in a future version. Use --command-config instead.\n",
        flag);
  given.given["command-config"] = given.values(flag);
  return {};
}

// Nothing waits in a buffer: after Ctrl-C the output says how far the tool came.
void Invocation::write(bool to_error, fmt::string_view format, fmt::format_args arguments) {
  clear_progress();
  if (to_error) environment.err << fmt::vformat(format, arguments);
  else if (!json()) environment.out << fmt::vformat(format, arguments) << std::flush;
}

void Invocation::row(const Json& row) {
  if (json()) rows_.add(row);
}

std::unexpected<Error> Invocation::usage(std::string_view text) {
  misused_ = true;
  return given.usage(text);
}

std::string Invocation::explained(const Error& error) const {
  if (!admin_ || admin_->trouble().empty()) return text_of(error);
  return fmt::format("{} ({})", text_of(error), admin_->trouble());
}

int Invocation::end(const Result<void>& done, int (*report)(Invocation&, const Error&)) {
  clear_progress();
  if (!done && report && !misused_ && !json() && !is_native()) return report(*this, done.error());
  if (!done) {
    warn("{}\n", explained(done.error()));
    return 1;
  }
  if (json()) environment.out << rows_.text() << "\n";
  return exit_code;
}

int report_while_executing(std::string_view what, Invocation& run, const Error& error) {
  run.print("Error while executing {} command : {}\n", what, error.message);
  run.warn("ERROR {}\n", run.explained(error));
  return 1;
}

ToolSpec spec_of(AdminTool (*make)()) { return admin_spec(make()); }

int run_tool(AdminTool (*make)(), Parsed& parsed, Environment& environment) {
  const AdminTool tool = make();
  Invocation run(parsed, environment);
  const bool looks =
      std::ranges::any_of(tool.looking, [&](FlagName flag) { return flag == every_run || run.has(flag); });
  on_interrupt_say(looks ? "Nothing was changed." : tool.what_stays);
  if (const auto checked = tool.check(run); !checked) return run.end(checked);
  if (run.json() && !looks) return run.end(mistake("--json goes with --{}", fmt::join(tool.looking, ", --")));
  // Where check() has not asked for a cluster, none is needed.
  if (run.given.count({"bootstrap-server", "bootstrap-controller"}) > 0) {
    if (const auto prepared = run.prepare_admin(); !prepared) return run.end(prepared);
  }
  return run.end(tool.act(run), tool.report);
}

Result<JsonNode> read_json_file(const std::string& path) {
  TRY(const std::string text, read_text_file(path));
  auto root = JsonNode::parse(text);
  if (!root) return mistake("The input string is not a valid JSON: {}: {}", path, root.error().message);
  TRY_VOID(root->expect(JsonNode::Kind::object));
  TRY(const int32_t version, root->find("version") ? root->int_at("version") : 1);
  if (version != 1) return mistake("Not supported version field value {}", version);
  return root;
}

Result<Partition> partition_in(const JsonNode& node) {
  TRY(std::string topic, node.string_at("topic"));
  TRY(const int32_t index, node.int_at("partition"));
  return Partition{std::move(topic), index};
}

Json json_of(const Partition& partition) {
  return Json::object().set("topic", partition.topic).set("partition", partition.index);
}

}  // namespace castellan::cli::admin
