// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/logging/logger.h"

#include <gtest/gtest.h>
#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

namespace castellan::logging {
namespace logger_test {

struct Loggers : testing::Test {
  Loggers() {
    auto output = std::make_shared<spdlog::logger>("default", std::make_shared<spdlog::sinks::ostream_sink_st>(lines));
    output->set_pattern("%n %l %v");
    spdlog::set_default_logger(output);
  }
  ~Loggers() override {
    for (Logger* logger : all_loggers())
      logger->set_level(logger == &root       ? std::optional(Level::info)
                        : logger == &requests ? std::optional(Level::warn)
                                              : std::nullopt);
    spdlog::set_default_logger(before);
  }
  std::ostringstream lines;
  std::shared_ptr<spdlog::logger> before = spdlog::default_logger();
};

TEST_F(Loggers, the_nearest_level_counts) {
  root.set_level(Level::error);
  find_logger("kafka")->set_level(Level::debug);
  network.set_level(Level::warn);
  EXPECT_EQ(std::vector({network.level(), server.level(), raft.level()}),
            std::vector({Level::warn, Level::debug, Level::error}));
  EXPECT_EQ(spdlog::get_level(), spdlog::level::debug);
  network.set_level(std::nullopt);
  EXPECT_EQ(network.level(), Level::debug);
}

TEST_F(Loggers, the_controller_follows_both_of_its_names) {
  find_logger("org.apache.kafka.controller")->set_level(Level::warn);
  EXPECT_EQ(controller.level(), Level::warn);
  controller.set_level(Level::trace);
  EXPECT_EQ(controller.level(), Level::trace);
}

TEST_F(Loggers, a_parent_does_not_turn_on_a_line_for_each_request) {
  root.set_level(Level::trace);
  EXPECT_EQ(requests.level(), Level::warn);
  requests.set_level(std::nullopt);
  EXPECT_EQ(requests.level(), Level::info);
  EXPECT_EQ(authorizer.level(), Level::info);
  root.set_level(Level::error);
  EXPECT_EQ(authorizer.level(), Level::error);
}

TEST_F(Loggers, a_logger_writes_by_its_own_level_until_the_log_is_silenced) {
  root.set_level(Level::error);
  raft.set_level(Level::info);
  raft.info("{}", 1);
  raft.write(Level::debug, "2");
  controller.warn("3");
  spdlog::set_level(spdlog::level::off);
  raft.error("4");
  EXPECT_EQ(lines.str(), "org.apache.kafka.raft info 1\n");
}

TEST_F(Loggers, are_found_by_their_exact_names) {
  EXPECT_TRUE(std::ranges::is_sorted(all_loggers(), {}, &Logger::name));
  EXPECT_EQ(find_logger("state.change"), nullptr);
  EXPECT_EQ(parse_level("FATAL"), Level::fatal);
  EXPECT_EQ(parse_level("info"), std::nullopt);
}

}  // namespace logger_test
}  // namespace castellan::logging
