// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Keystores and accounts, as the image bitnami/kafka derives them for its listeners.

#include <algorithm>
#include <set>

#include "auth/java_compat/providers.h"
#include "auth/java_compat/system_properties.h"
#include "common/base/upper_case.h"
#include "common/base/words.h"
#include "common/config/server_config.h"
#include "tools/container/bitnami.h"
#include "tools/container/variables.h"
#include "tools/input_file.h"

namespace castellan::cli::bitnami {
namespace {

struct Account {
  std::string user, password;
};

std::vector<std::string> list_items(std::string_view list) {
  std::string spaced(list);
  std::ranges::replace_if(spaced, [](char c) { return c == ',' || c == ';'; }, ' ');
  std::vector<std::string> items;
  for (const std::string_view item : words::split(spaced, ' ')) {
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

std::string jaas_option(std::string_view name, std::string_view value) {
  const auto quoted = [](std::string_view text) {
    std::string out = "\"";
    for (const char c : text) out += c == '"' || c == '\\' ? std::string{'\\', c} : std::string{c};
    return out + '"';
  };
  const bool is_word = std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) || c == '_'; });
  return fmt::format(" {}={}", is_word ? std::string(name) : quoted(name), quoted(value));
}

class ListenerSetup {
 public:
  ListenerSetup(ContainerPlan& plan, const config::ConfigMap& variables, const std::string& root,
                const io::FileSystem& files)
      : plan_(plan), variables_(variables), root_(root), files_(files) {
    has_own_jaas_ = java_compat::system_property("java.security.auth.login.config").has_value() ||
                    std::ranges::any_of(
                        plan.settings, [](const auto& setting) { return setting.first.ends_with("sasl.jaas.config"); });
  }

  Result<void> set_up_tls(const std::string& listener) {
    const std::string prefix = "listener.name." + words::lower_case(listener) + '.';
    if (const auto own = variable("KAFKA_TLS_" + listener + "_CLIENT_AUTH"); !own.empty())
      plan_.set_default(prefix + "ssl.client.auth", own);
    plan_.set_default("ssl.client.auth", variable("KAFKA_TLS_CLIENT_AUTH", "required"));
    const std::string type = upper_case(variable("KAFKA_TLS_TYPE", "JKS"));
    if (type != "JKS" && type != "PEM")
      return fail(ErrorCode::INVALID_CONFIG, "KAFKA_TLS_TYPE={} cannot be honoured: it is JKS or PEM", type);
    const auto has = [&](const char* key) {
      return plan_.settings.contains(key) || plan_.settings.contains(prefix + key);
    };
    if (!has("ssl.keystore.location") && !has("ssl.keystore.key")) TRY_VOID(set_keystore(listener, type));
    if (!has("ssl.truststore.location") && !has("ssl.truststore.certificates")) {
      std::string path = variable("KAFKA_TLS_TRUSTSTORE_FILE");
      if (path.empty()) {
        TRY(path, certificate_file(listener, "kafka.truststore." + words::lower_case(type)));
      }
      plan_.set("ssl.truststore.location", path);
    }
    for (const char* key : {"ssl.key.password", "ssl.keystore.password", "ssl.truststore.password"}) {
      if (const auto password = variable("KAFKA_CERTIFICATE_PASSWORD"); !password.empty())
        plan_.set_default(key, password);
    }
    return {};
  }

  Result<void> set_up_sasl(const std::string& listener, const config::ServerConfig& server) {
    const std::string prefix = "listener.name." + words::lower_case(listener) + '.';
    plan_.set_default("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
    const bool of_controllers = std::ranges::any_of(server.controller_listener_names,
                                                    [&](const auto& name) { return upper_case(name) == listener; });
    std::vector<Account> own, accepted;
    if (of_controllers) {
      TRY(const std::string mechanism, required_mechanism("CONTROLLER", listener));
      plan_.set_default(prefix + "sasl.enabled.mechanisms", mechanism);
      TRY(own, accounts("KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD", "controller_user"));
      for (const Account& account : own) TRY_VOID(add_scram(mechanism, account, /*of_node=*/true));
    } else {
      TRY(accepted, accounts("KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "user"));
      if (server.is_broker && listener == server.inter_broker_listener_name) {
        TRY(const std::string mechanism, required_mechanism("INTER_BROKER", listener));
        TRY(own, accounts("KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD", "user"));
        for (const Account& account : own) TRY_VOID(add_scram(mechanism, account, /*of_node=*/true));
      }
    }
    const std::string own_list = prefix + "sasl.enabled.mechanisms";
    for (const std::string& mechanism :
         list_items(plan_.settings.at(plan_.settings.contains(own_list) ? own_list : "sasl.enabled.mechanisms"))) {
      for (const Account& account : accepted) TRY_VOID(add_scram(mechanism, account));
      if (has_own_jaas_ && own.empty() && accepted.empty()) continue;
      if (const std::string line = jaas_line(mechanism, own, accepted); !line.empty())
        plan_.set_default(prefix + words::lower_case(mechanism) + ".sasl.jaas.config", line);
    }
    return {};
  }

  // Only a controller's directory keeps SCRAM credentials, and it has no listener for clients.
  Result<void> add_scram_users_of_brokers() {
    if (!variable("KAFKA_CLIENT_USERS").empty()) {
      TRY(const auto clients, accounts("KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS", "user"));
      for (const std::string& mechanism :
           list_items(variable("KAFKA_CFG_SASL_ENABLED_MECHANISMS", "SCRAM-SHA-256,SCRAM-SHA-512"))) {
        for (const Account& account : clients) TRY_VOID(add_scram(mechanism, account));
      }
    }
    if (variable("KAFKA_INTER_BROKER_PASSWORD").empty()) return {};
    return add_scram(std::string(text_at(plan_.settings, "sasl.mechanism.inter.broker.protocol")),
                     {variable("KAFKA_INTER_BROKER_USER", "user"), variable("KAFKA_INTER_BROKER_PASSWORD")},
                     /*of_node=*/true);
  }

 private:
  std::string variable(std::string_view name, std::string_view otherwise = {}) const {
    return std::string(text_at(variables_, name).empty() ? otherwise : text_at(variables_, name));
  }

  Result<std::string> certificate_file(const std::string& listener, const std::string& name) const {
    for (const std::string& folder : config_folders(root_)) {
      if (std::string path = fmt::format("{}/certs/{}", folder, name); files_.exists(path)) return path;
    }
    return fail(ErrorCode::INVALID_CONFIG, "listener {} has TLS, so KAFKA_TLS_TYPE needs {}/certs/{}. Mount it there",
                listener, config_folders(root_).front(), name);
  }

  Result<void> set_keystore(const std::string& listener, const std::string& type) {
    if (type == "JKS") {
      TRY(const std::string path, certificate_file(listener, "kafka.keystore.jks"));
      plan_.set("ssl.keystore.location", path);
      return {};
    }
    for (const auto& [key, name] : {std::pair("ssl.keystore.key", "kafka.keystore.key"),
                                    {"ssl.keystore.certificate.chain", "kafka.keystore.pem"}}) {
      TRY(const std::string path, certificate_file(listener, name));
      TRY(const std::string content, read_input(path, files_));
      plan_.set(key, content);
    }
    return {};
  }

  Result<std::string> required_mechanism(std::string_view role, const std::string& listener) const {
    const std::string name = fmt::format("SASL_MECHANISM_{}_PROTOCOL", role);
    const std::string_view mechanism = text_at(plan_.settings, key_of_variable(name));
    if (!mechanism.empty()) return std::string(mechanism);
    return fail(ErrorCode::INVALID_CONFIG, "listener {} has SASL and nodes connect to it: set KAFKA_CFG_{}", listener,
                name);
  }

  // That image's default user holds only where the JAAS configuration is not given in another way.
  Result<std::vector<Account>> accounts(std::string_view of_users, std::string_view of_passwords,
                                        std::string_view default_user) {
    if (has_own_jaas_ && variable(of_users).empty() && variable(of_passwords).empty()) return {};
    if (variable(of_passwords).empty()) {
      return fail(ErrorCode::INVALID_CONFIG,
                  "{} is not set, and everybody knows the default password of bitnami/kafka. Set it", of_passwords);
    }
    const std::string user = variable(of_users, default_user), password = variable(of_passwords);
    if (!of_users.ends_with('S')) return std::vector<Account>{{user, password}};
    const auto users = list_items(user), passwords = list_items(password);
    if (users.size() != passwords.size())
      return fail(ErrorCode::INVALID_CONFIG, "{} has {} items and {} has {}: give each user one password", of_users,
                  users.size(), of_passwords, passwords.size());
    std::vector<Account> all(users.size());
    for (size_t i = 0; i < all.size(); ++i) all[i] = {users[i], passwords[i]};
    return all;
  }

  // If two credentials have the same name, the later one applies. That has to be a node's, or it could not log in.
  Result<void> add_scram(const std::string& mechanism, const Account& account, bool of_node = false) {
    if (!mechanism.starts_with("SCRAM-")) return {};
    if (account.user.contains(',') || account.password.contains(','))
      return fail(ErrorCode::INVALID_CONFIG, "KAFKA_INTER_BROKER_* and KAFKA_CONTROLLER_* cannot have a comma with {}",
                  mechanism);
    const std::string option =
        fmt::format(R"(--add-scram={}=[name="{}",password="{}"])", mechanism, account.user, account.password);
    auto& options = plan_.format_options;
    if (!std::ranges::contains(options, option)) options.insert(of_node ? options.end() : options.begin(), option);
    return {};
  }

  // Empty for the mechanisms that have no passwords.
  static std::string jaas_line(const std::string& mechanism, const std::vector<Account>& own,
                               std::vector<Account> accepted) {
    const bool plain = mechanism == "PLAIN";
    if (!plain && !mechanism.starts_with("SCRAM-")) return "";
    std::string line =
        fmt::format("org.apache.kafka.common.security.{}LoginModule required", plain ? "plain.Plain" : "scram.Scram");
    for (const Account& account : own) {
      line += jaas_option("username", account.user) + jaas_option("password", account.password);
      accepted.push_back(account);
    }
    for (const Account& account : accepted) line += plain ? jaas_option("user_" + account.user, account.password) : "";
    return line + ';';
  }

  ContainerPlan& plan_;
  const config::ConfigMap& variables_;
  const std::string& root_;
  const io::FileSystem& files_;
  bool has_own_jaas_ = false;
};

}  // namespace

Result<void> secure_listeners(ContainerPlan& plan, const config::ConfigMap& variables, const std::string& root,
                              const io::FileSystem& files) {
  // Only the listeners are of interest. The mechanisms are settled below.
  config::ConfigMap settings = java_compat::resolve_providers_leniently(plan.settings);
  settings["sasl.enabled.mechanisms"] = settings["sasl.mechanism.inter.broker.protocol"] = "PLAIN";
  TRY(const auto server, config::ServerConfig::parse(settings));
  std::set<std::string> names{upper_case(server.controller_listener_names.front())};
  for (const config::Listener& listener : server.listeners) names.insert(listener.name);
  ListenerSetup setup(plan, variables, root, files);
  for (const std::string& name : names) {
    const std::string_view protocol = config::security_protocol_name(server.protocol_of_listener.at(name));
    if (protocol.ends_with("SSL")) TRY_VOID(setup.set_up_tls(name));
    if (protocol.starts_with("SASL")) TRY_VOID(setup.set_up_sasl(name, server));
  }
  return server.is_broker ? Result<void>() : setup.add_scram_users_of_brokers();
}

}  // namespace castellan::cli::bitnami
