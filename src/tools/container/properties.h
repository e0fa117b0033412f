// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The server.properties of a container, made of its variables and files by the rules of the images apache/kafka,
// confluentinc/cp-kafka and bitnami/kafka (doc/operations/container.md).

#pragma once

#include <string>
#include <vector>

#include "common/config/properties.h"
#include "system/io/file.h"

namespace castellan::cli {

struct ContainerFolders {
  std::string defaults;  // its server.properties is one node alone
  std::string mounted;   // may have a server.properties
  std::string secrets;   // what KAFKA_SSL_*_FILENAME and KAFKA_SSL_*_CREDENTIALS name
  std::string root;      // stands before the fixed paths of volumes, such as /bitnami; empty in a container
};

struct ContainerPlan {
  std::string properties;      // the text of server.properties
  config::ConfigMap settings;  // the same, parsed
  std::string cluster_id;
  bool is_bitnami = false;
  std::string kraft_version;  // Bitnami's variable
  bool formats = true;
  bool has_default_bootstrap_server = false;
  std::vector<std::string> format_options;
  std::vector<std::string> warnings;

  void set(const std::string& key, std::string_view value) {
    properties += config::format_property(key, value);
    settings[key] = value;
  }
  void set_default(const std::string& key, std::string_view value) {
    if (!settings.contains(key)) set(key, value);
  }
};

// `variables` is the whole environment. Errors name the file, and the variable that asked for it.
Result<ContainerPlan> plan_container(config::ConfigMap variables, const ContainerFolders& folders,
                                     const io::FileSystem& files);

}  // namespace castellan::cli
