// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/dead_letter_post.h"

#include "broker/share_fetch/test_surroundings.h"
#include "protocol/record/log_reader.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"

namespace castellan::share_fetch {
namespace dead_letter_post_test {

using namespace std::chrono_literals;

const config::ConfigMap enabled{{"errors.deadletterqueue.group.enable", "true"}};

struct Post : TestSurroundings {
  explicit Post(const config::ConfigMap& broker = {}, const std::string& topic = "dlq.a") : TestSurroundings(broker) {
    configure_group({{"errors.deadletterqueue.topic.name", topic}});
  }

  void send(std::vector<share::DeadLetters> letters = {{0, 0, 1}}, int32_t index = 0) {
    send_dead_letters(manager().surroundings(), {"g", partition().topic, index}, std::move(letters),
                      [this] { ++done; });
    EXPECT_EQ(done, 0) << "from inside the call";
    run();
  }

  // For each record of the pending Produce: its value, and the values of its headers.
  Names produced() const {
    const auto produce = request<wire::ProduceRequest>();
    record::LogReader reader(produce.topic_data.at(0).partition_data.at(0).records.view);
    Names lines;
    EXPECT_TRUE(reader.next_batch().value());
    for (record::Record record; reader.next(record).value();) {
      std::string& line = lines.emplace_back(record.value ? as_text(*record.value) : "null");
      for (const record::Header& header : record.headers()) line += fmt::format("|{}", as_text(*header.value));
    }
    return lines;
  }

  void respond_to_produce(ErrorCode error = ErrorCode::NONE) {
    respond(
        wire::ProduceResponse{.responses = {{.partition_responses = {{.error_code = static_cast<int16_t>(error)}}}}});
  }

  bool gave_up() { return done == 1 && pending().empty() && metrics().failed_dead_letter_requests.value() == 1; }

  int done = 0;
};

TEST(DeadLetterPost, a_record_names_its_origin_and_has_the_value_only_if_the_group_copies) {
  for (const bool copies : {false, true}) {
    Post post;
    post.configure_group({{"errors.deadletterqueue.copy.record.enable", copies ? "true" : "false"}});
    post.create_topic("dlq.a", 1, enabled);
    post.append(4, 1);
    post.send({{1, 1, 2, true}, {3, 3, 5, false}}, 1);
    EXPECT_EQ(post.request<wire::ProduceRequest>().acks, -1);
    EXPECT_EQ(
        post.produced(),
        (Names{fmt::format("{}|t|1|1|g|2|Offset rejected by client.", copies ? "v1" : "null"),
               fmt::format("{}|t|1|3|g|5|Offset delivery count exceeded the threshold.", copies ? "v3" : "null")}));
    EXPECT_EQ(post.done, 0);
    post.respond_to_produce();
    EXPECT_EQ(post.done, 1);
    EXPECT_EQ(post.metrics().dead_letters.value(), 2U);
  }
}

TEST(DeadLetterPost, an_unreadable_original_is_awaited_until_the_timeout) {
  for (const bool recovers : {true, false}) {
    Post post;
    post.configure_group({{"errors.deadletterqueue.copy.record.enable", "true"}});
    post.create_topic("dlq.a", 1, enabled);
    post.append(1);
    post.files().fail_when([](auto operation, const std::string&) {
      return operation == io::MemoryFileSystem::Operation::read ? std::optional(EMFILE) : std::nullopt;
    });
    post.send();
    post.pass(29s);
    ASSERT_TRUE(post.pending().empty());
    if (recovers) post.files().fail_when(nullptr);
    for (int second = 0; second < 3; ++second) post.pass(1s);
    EXPECT_TRUE(post.produced().at(0).starts_with(recovers ? "v0|" : "null|"));
  }
}

TEST(DeadLetterPost, the_partition_follows_from_that_of_the_origin) {
  for (const auto& [count, expected] : {std::pair(1, 0), {3, 1}}) {
    Post post;
    post.create_topic("dlq.a", count, enabled);
    post.send({{0, 0, 1}}, 1);
    EXPECT_EQ(post.request<wire::ProduceRequest>().topic_data.at(0).partition_data.at(0).index, expected);
  }
}

TEST(DeadLetterPost, batches_fit_the_limit_of_the_topic_or_else_of_the_broker) {
  struct Case {
    const char* of_broker;
    const char* of_topic;
    uint64_t requests;
  };
  for (const Case& one : {Case{"9000", nullptr, 1}, {"600", nullptr, 3}, {"9000", "600", 3}, {"600", "9000", 1}}) {
    Post post(config::ConfigMap{{"message.max.bytes", one.of_broker}});
    config::ConfigMap settings = enabled;
    if (one.of_topic) settings["max.message.bytes"] = one.of_topic;
    post.create_topic("dlq.a", 1, settings);
    post.send({{0, 2, 1}, {5, 6, 1}});
    std::string offsets;
    for (int i = 0; i < 9 && !post.done; ++i) {
      for (const std::string& line : post.produced()) offsets += line.at(std::size("null|t|0"));
      post.respond_to_produce();
    }
    EXPECT_EQ(offsets, "01256");
    EXPECT_EQ(post.metrics().dead_letter_requests.value(), one.requests);
  }
}

TEST(DeadLetterPost, a_topic_that_may_not_take_them_gets_none) {
  const config::ConfigMap no_prefix{{"errors.deadletterqueue.topic.name.prefix", ""}};
  struct Case {
    config::ConfigMap broker;
    std::string name;
    std::optional<config::ConfigMap> topic;  // none: it does not exist
    bool is_sent;
  };
  const Case cases[] = {{{}, "dlq.a", enabled, true},        {{}, "dlq.a", config::ConfigMap{}, false},
                        {{}, "dlq.a", std::nullopt, false},  {{}, "other", enabled, false},
                        {no_prefix, "other", enabled, true}, {no_prefix, "__other", enabled, false},
                        {no_prefix, "", std::nullopt, false}};
  for (const Case& one : cases) {
    SCOPED_TRACE(&one - cases);
    Post post(one.broker, one.name);
    if (one.topic) post.create_topic(one.name, 1, *one.topic);
    post.send();
    EXPECT_EQ(post.pending(), one.is_sent ? Names{"Produce"} : Names{});
    EXPECT_EQ(post.gave_up(), !one.is_sent);
  }
}

TEST(DeadLetterPost, a_missing_topic_is_created_if_the_broker_allows_it) {
  for (const ErrorCode error : {ErrorCode::NONE, ErrorCode::TOPIC_ALREADY_EXISTS, ErrorCode::POLICY_VIOLATION}) {
    Post post(config::ConfigMap{{"errors.deadletterqueue.auto.create.topics.enable", "true"}});
    post.send();
    const auto topic = post.request<wire::CreateTopicsRequest>().topics.at(0);
    config::ConfigMap settings;
    for (const auto& setting : topic.configs) settings[setting.name] = setting.value.value();
    post.respond(wire::CreateTopicsResponse{.topics = {{.error_code = static_cast<int16_t>(error)}}});
    post.create_topic(topic.name, 1, settings);
    post.pass(200ms);
    EXPECT_EQ(post.pending(), error == ErrorCode::POLICY_VIOLATION ? Names{} : Names{"Produce"});
    EXPECT_EQ(post.gave_up(), error == ErrorCode::POLICY_VIOLATION);
  }
}

TEST(DeadLetterPost, a_retriable_error_is_retried_without_a_limit) {
  struct Case {
    ErrorCode error;
    std::chrono::milliseconds after;
    bool retries;
  };
  for (const Case& one : {Case{ErrorCode::NOT_ENOUGH_REPLICAS, 0s, true},
                          {ErrorCode::NOT_ENOUGH_REPLICAS, 24h, true},
                          {ErrorCode::MESSAGE_TOO_LARGE, 0s, false}}) {
    Post post;
    post.create_topic("dlq.a", 1, enabled);
    post.send();
    post.pass(one.after);
    post.respond_to_produce(one.error);
    EXPECT_EQ(post.pending(), Names{});
    post.pass(200ms);
    EXPECT_EQ(post.pending(), one.retries ? Names{"Produce"} : Names{});
    EXPECT_EQ(post.gave_up(), !one.retries);
  }
}

TEST(DeadLetterPost, the_wait_for_a_topic_ends_when_the_group_no_longer_names_it) {
  Post post;
  post.create_topic("dlq.a", 1, enabled);
  post.send();
  post.respond_to_produce(ErrorCode::NOT_ENOUGH_REPLICAS);
  post.configure_group({{"errors.deadletterqueue.topic.name", ""}});
  post.pass(200ms);
  EXPECT_TRUE(post.gave_up());
}

TEST(DeadLetterPost, a_former_leader_stops_without_a_failure) {
  Post post;
  post.create_topic("dlq.a", 1, enabled);
  post.send();
  post.respond_to_produce(ErrorCode::NOT_ENOUGH_REPLICAS);
  post.elect({2});
  post.pass(200ms);
  EXPECT_EQ(post.done, 1);
  EXPECT_EQ(post.pending(), Names{});
  EXPECT_EQ(post.metrics().failed_dead_letter_requests.value(), 0U);
}

}  // namespace dead_letter_post_test
}  // namespace castellan::share_fetch
