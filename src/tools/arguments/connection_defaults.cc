// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/arguments/connection_defaults.h"

#include "common/base/words.h"
#include "tools/usage/client_file.h"
#include "tools/usage/default_address.h"

namespace castellan::cli {

namespace {

// Each with its deprecated names.
constexpr std::string_view client_file_options =
    "--command-config --admin.config --config-file --consumer-config --consumer.config --producer.config";
constexpr std::string_view address_property = "bootstrap.servers=";

class ConnectionChoice {
 public:
  ConnectionChoice(const Command& command, const Variables& variables, Parsed& parsed)
      : command_(command), use_(parsed.spec->native), variables_(variables), parsed_(parsed) {}

  ChosenCluster run() && {
    const Option* file_option = find_option("--command-config");
    const bool takes_file_variable = !variables_.client_file.empty() && file_option != nullptr &&
                                     parsed_.holds(without(client_file_options)) &&
                                     parsed_.holds(use_.takes_client_file);
    std::string variable_file = takes_file_variable ? variables_.client_file : "";
    std::optional<std::string> address = given_address();
    if (!address) {
      const Option* option = find_option(use_.address_option);
      if (option == nullptr || !parsed_.holds(use_.takes_address)) return {};
      address = choose_address(variable_file);
      parsed_.add(*option, *address);
    }
    if (takes_file_variable) {
      parsed_.add(*file_option, variable_file);
      origin_ += fmt::format(" with the client file {} ({})", variables_.client_file, client_file_variable);
    }
    if (!origin_.empty()) chosen_.origin = fmt::format("Using the cluster at {}{}.\n", *address, origin_);
    chosen_.must_be_shown |= parsed_.holds(use_.changes_cluster);
    return std::move(chosen_);
  }

 private:
  const Option* find_option(std::string_view name) const {
    const auto found = std::ranges::find(command_.options, name, &Option::name);
    return found == command_.options.end() ? nullptr : &*found;
  }

  std::optional<std::string> address_among(FlagNames properties) const {
    std::optional<std::string> address;
    for (const FlagName flag : properties) {
      for (const std::string& value : parsed_.values(flag)) {
        if (value.starts_with(address_property)) address = value.substr(address_property.size());
      }
    }
    return address;
  }

  std::optional<std::string> given_address() const {
    if (const auto found = parsed_.given.find(use_.address_option.substr(2)); found != parsed_.given.end())
      return found->second.back();
    if (parsed_.has("bootstrap-controller")) return parsed_.find("bootstrap-controller");
    // That tool needs no option for the address.
    if (find_option("--producer-props") != nullptr) return address_among({"producer-props", "command-property"});
    return std::nullopt;
  }

  // Sets origin_. It may replace `variable_file` with the path of a copy.
  std::string choose_address(std::string& variable_file) {
    if (auto given = address_among({"consumer-property", "producer-property", "command-property"})) return *given;
    const auto in_file = address_in_client_file(variable_file);
    if (!variables_.address.empty()) {
      chosen_.must_be_shown = in_file && *in_file != variables_.address;
      origin_ =
          fmt::format(" ({}{})", address_variable, chosen_.must_be_shown ? ", which overrides the client file" : "");
      return variables_.address;
    }
    origin_ = in_file ? " (bootstrap.servers of the client file)" : " (the default)";
    chosen_.is_default_address = !in_file;
    return in_file.value_or(usage::default_address);
  }

  std::optional<std::string> address_in_client_file(std::string& variable_file) {
    std::optional<std::string> address;
    const auto inspect = [&address](std::string& path) {
      const usage::ClientFile file = usage::inspect_client_file(path);
      path = file.path;
      address = file.address;
    };
    if (!variable_file.empty()) inspect(variable_file);
    // The condition names a tool's own option for the file, such as --config.
    for (const std::string_view options : {client_file_options, use_.takes_client_file.words}) {
      for (const std::string_view option : words::split(options, ' ')) {
        const auto found = option.starts_with("--") ? parsed_.given.find(option.substr(2)) : parsed_.given.end();
        if (found != parsed_.given.end()) inspect(found->second.back());
      }
    }
    return address;
  }

  const Command& command_;
  const NativeUse& use_;
  const Variables& variables_;
  Parsed& parsed_;
  std::string origin_;  // of the options that were added
  ChosenCluster chosen_;
};

}  // namespace

Variables Variables::of_this_process() {
  const auto value_of = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  };
  return {value_of(address_variable), value_of(client_file_variable)};
}

ChosenCluster add_connection_defaults(const Command& command, const Variables& variables, Parsed& parsed) {
  return ConnectionChoice(command, variables, parsed).run();
}

}  // namespace castellan::cli
