// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/remote_storage.h"

#include <gtest/gtest.h>

#include "system/io/memory/memory_file_system.h"

namespace castellan::node::remote_storage_test {

const std::string folder_class = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";

struct RemoteStorageSettings : testing::Test {
  Result<std::shared_ptr<tier::Settings>> open(config::ConfigMap given) {
    given.insert({{"process.roles", "broker"},
                  {"node.id", "1"},
                  {"controller.listener.names", "CONTROLLER"},
                  {"controller.quorum.voters", "2@localhost:9093"},
                  {"remote.log.storage.system.enable", "true"},
                  {"rsm.config.storage.backend.class", folder_class},
                  {"rsm.config.storage.root", "/"}});
    TRY(const auto server, config::ServerConfig::parse(given));
    TRY_VOID(server.check_supported());
    warnings = server.warnings;
    return open_remote_storage(server, files, warnings);
  }

  io::MemoryFileSystem files;
  std::vector<std::string> warnings;
};

TEST_F(RemoteStorageSettings, AreNotReadWhileTieredStorageIsOff) {
  EXPECT_EQ(open({{"remote.log.storage.system.enable", "false"}, {"rsm.config.chunk.size", "x"}}).value(), nullptr);
}

TEST_F(RemoteStorageSettings, FollowTheConfiguredPrefixes) {
  const auto settings =
      open({{"remote.log.storage.manager.impl.prefix", "s."},
            {"remote.log.metadata.manager.impl.prefix", "m."},
            {"remote.log.storage.manager.class.name", "io.aiven.kafka.tieredstorage.RemoteStorageManager "},
            {"s.key.prefix", "p/"},
            {"s.storage.backend.class", folder_class},
            {"s.storage.root", "/"},
            {"m.remote.log.metadata.topic.num.partitions", "5"}})
          .value();
  EXPECT_EQ(settings->objects.key_prefix, "p/");
  EXPECT_EQ(settings->metadata.partitions, 5);
  EXPECT_EQ(settings->metadata.replication_factor, 3);
  EXPECT_EQ(warnings, std::vector<std::string>());
}

TEST_F(RemoteStorageSettings, RefusalNamesTheKeyAndTheValue) {
  for (const auto& [key, value] : config::ConfigMap{{"remote.log.storage.manager.class.name", "com.example.Storage"},
                                                    {"remote.log.metadata.manager.class.name", "com.example.Metadata"},
                                                    {"rlmm.config.remote.log.metadata.topic.num.partitions", "-3"},
                                                    {"rsm.config.chunk.size", "large"},
                                                    {"rsm.config.storage.overwrite.enabled", "perhaps"}}) {
    const auto settings = open({{key, value}});
    ASSERT_FALSE(settings) << key;
    EXPECT_TRUE(settings.error().message.contains(key) && settings.error().message.contains(value))
        << settings.error().message;
  }
}

TEST_F(RemoteStorageSettings, ClientSettingsAndARetentionGetWarnings) {
  ASSERT_TRUE(open({{"rlmm.config.remote.log.metadata.common.client.ssl.key.password", "hunter2"},
                    {"rlmm.config.remote.log.metadata.topic.retention.ms", "1000"}}));
  ASSERT_EQ(warnings.size(), 2U);
  EXPECT_TRUE(warnings[0].contains("retention.ms=1000"));
  EXPECT_TRUE(warnings[1].contains("ssl.key.password is ignored") && !warnings[1].contains("hunter2"));
}

}  // namespace castellan::node::remote_storage_test
