// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/share_fetch/dead_letter_post.h"

#include "coordinator/service/peers.h"
#include "protocol/wire/messages/create_topics_request.h"
#include "protocol/wire/messages/create_topics_response.h"
#include "protocol/wire/messages/produce_request.h"
#include "protocol/wire/messages/produce_response.h"
#include "replica/manager/context.h"
#include "replica/manager/partitions/cold_reads.h"
#include "replica/manager/partitions/partition.h"
#include "replica/manager/remote_tier.h"
#include "replica/manager/replica_manager.h"

namespace castellan::share_fetch {

namespace {

constexpr config::TopicKey<bool> takes_letters_key = "errors.deadletterqueue.group.enable";
// Longer than it takes to find a new leader for a killed one.
constexpr std::chrono::seconds outage_time{30};
constexpr std::chrono::milliseconds post_pause{200};
constexpr int32_t post_timeout_ms = 10000;
constexpr uint32_t originals_bytes = 64 << 10;
constexpr int64_t max_letters_bytes = 64 << 20;

class Post : public std::enable_shared_from_this<Post> {
 public:
  Post(Surroundings& surroundings, share::Key key, std::vector<share::DeadLetters> letters, std::function<void()> done)
      : surroundings_(surroundings),
        context_(surroundings.context),
        key_(std::move(key)),
        letters_(std::move(letters)),
        done_(std::move(done)),
        reading_since_(context_.now().monotonic),
        sent_or_logged_at_(reading_since_) {}

  void attempt() {
    settings_ = surroundings_.settings_of(key_.group);
    store::look_up_without_waiting(
        context_, [this] { originals_ = read_originals(); }, [self = shared_from_this()] { self->on_read(); });
  }

 private:
  Result<Bytes> read_originals() {
    const auto origin = surroundings_.led({key_.topic, key_.partition});
    if (!origin || !settings_.dead_letters_copy || letters_.front().first_offset == unreadable_offset_) return {};
    log::Log& log = *(*origin)->log();
    const int64_t offset = std::max(letters_.front().first_offset, log.log_start_offset());
    if (offset > letters_.back().last_offset || offset >= log.log_end_offset()) return {};
    if (offset >= store::remote_read_end(log)) {
      TRY(const log::FetchData local, log.read(offset, originals_bytes, log.log_end_offset(), true));
      return local.load_checked();
    }
    const store::RemoteFetch fetch{offset, originals_bytes, log.high_watermark(), true};
    TRY(const store::RemoteRecords remote, surroundings_.partitions.remote_tier()->read(**origin, fetch));
    return remote.data.load_checked();
  }

  // A download, a repair or the end of an outage may bring the originals.
  void on_read() {
    if (originals_) return send();
    if (context_.now().monotonic - reading_since_ < outage_time) return attempt_later();
    reading_since_ = context_.now().monotonic;
    unreadable_offset_ = letters_.front().first_offset;
    context_.lines.complain(fmt::format(
        "share partition {}: dead-letter records from offset {} lack their key and value, which cannot be read: {}",
        key_.coordinator_key(), unreadable_offset_, originals_.error().message));
    attempt_later();
  }

  void send() {
    const auto origin = surroundings_.led({key_.topic, key_.partition});
    if (!origin) return done_();
    const std::string& name = settings_.dead_letter_topic;
    const auto& broker = context_.server().values;
    const std::string prefix = broker.text_or_null("errors.deadletterqueue.topic.name.prefix").value_or("");
    if (name.empty() || name.starts_with("__")) return give_up("the group has no such topic now");
    if (!name.starts_with(prefix))
      return give_up(fmt::format("its name must begin with '{}' (errors.deadletterqueue.topic.name.prefix)", prefix));
    const auto* topic = context_.image().topics.by_name(name);
    if (!topic || topic->partitions.empty()) {
      if (broker.boolean("errors.deadletterqueue.auto.create.topics.enable")) return create_topic();
      return give_up("create it, or set errors.deadletterqueue.auto.create.topics.enable");
    }
    const auto& given = context_.image().configs.of_topic(name);
    const auto own = config::Values::parse(config::Scope::topic, given);
    if (!own || !own->of_topic(takes_letters_key)) return give_up(fmt::format("it needs {}=true", takes_letters_key));
    constexpr config::TopicKey<int64_t> max_bytes_key = "max.message.bytes";
    const int64_t max_bytes =
        given.contains(max_bytes_key) ? own->of_topic(max_bytes_key) : broker.integer("message.max.bytes");
    produce(*topic,
            share::dead_letter_batch({key_.group, (*origin)->topic(), key_.partition}, letters_, *originals_,
                                     static_cast<size_t>(std::min(max_bytes, max_letters_bytes)), context_.now().wall));
  }

  void create_topic() {
    wire::CreateTopicsRequest request;
    request.timeout_ms = post_timeout_ms;
    auto& topic = request.topics.emplace_back();
    topic.name = settings_.dead_letter_topic;
    topic.num_partitions = topic.replication_factor = -1;
    topic.configs = {{.name = std::string(takes_letters_key), .value = "true"},
                     {.name = "message.timestamp.type", .value = "CreateTime"}};
    surroundings_.peers.ask<wire::CreateTopicsResponse>(
        context_.node_id, std::move(request), [self = shared_from_this()](const auto& response) {
          if (!response || response->topics.empty()) return self->retry(ErrorCode::NETWORK_EXCEPTION);
          const auto error = static_cast<ErrorCode>(response->topics.front().error_code);
          const bool exists = error == ErrorCode::NONE || error == ErrorCode::TOPIC_ALREADY_EXISTS;
          self->retry(exists ? ErrorCode::LEADER_NOT_AVAILABLE : error);
        });
  }

  void produce(const image::Topic& topic, share::DeadLetterBatch batch) {
    const int32_t index = key_.partition % static_cast<int32_t>(topic.partitions.size());
    const int32_t count = record::BatchView(batch.bytes).records_count();
    wire::ProduceRequest request{.acks = -1, .timeout_ms = post_timeout_ms};
    request.topic_data.push_back({.name = topic.name, .topic_id = topic.id.value});
    request.topic_data.back().partition_data.push_back(
        {.index = index, .records = wire::Records::of_bytes(std::move(batch.bytes))});
    surroundings_.metrics.dead_letter_requests.add();
    surroundings_.peers.ask<wire::ProduceResponse>(
        surroundings_.peers.leader_of(topic.name, index), std::move(request),
        [self = shared_from_this(), count, next_offset = batch.next_offset](const auto& response) {
          if (!response || response->responses.empty() || response->responses.front().partition_responses.empty())
            return self->retry(ErrorCode::NETWORK_EXCEPTION);
          const auto error = static_cast<ErrorCode>(response->responses.front().partition_responses.front().error_code);
          if (error != ErrorCode::NONE) return self->retry(error);
          self->on_sent(count, next_offset);
        });
  }

  void on_sent(int32_t count, int64_t next_offset) {
    surroundings_.metrics.dead_letters.add(static_cast<uint64_t>(count));
    std::erase_if(letters_, [&](const share::DeadLetters& range) { return range.last_offset < next_offset; });
    if (letters_.empty()) return done_();
    letters_.front().first_offset = next_offset;
    reading_since_ = sent_or_logged_at_ = context_.now().monotonic;
    attempt();
  }

  // An outage of the topic is waited for without a limit, because the records would otherwise have no letter.
  void retry(ErrorCode error) {
    if (!error_retriable(error)) return give_up(error_name(error));
    reading_since_ = context_.now().monotonic;
    if (context_.now().monotonic - sent_or_logged_at_ >= outage_time) {
      sent_or_logged_at_ = context_.now().monotonic;
      context_.lines.complain(fmt::format(
          "share partition {}: records from offset {} wait for dead-letter topic '{}': {}. Restore that topic, or "
          "unset the group's errors.deadletterqueue.topic.name to archive them without a dead-letter record",
          key_.coordinator_key(), letters_.front().first_offset, settings_.dead_letter_topic, error_name(error)));
    }
    attempt_later();
  }

  void attempt_later() {
    context_.deadlines.add(context_.now().monotonic + post_pause, [self = shared_from_this()] { self->attempt(); });
  }

  void give_up(std::string_view reason) {
    surroundings_.metrics.failed_dead_letter_requests.add();
    context_.lines.complain(fmt::format(
        "share partition {}: records between {} and {} are archived without a dead-letter record in topic '{}': {}",
        key_.coordinator_key(), letters_.front().first_offset, letters_.back().last_offset, settings_.dead_letter_topic,
        reason));
    done_();
  }

  Surroundings& surroundings_;
  store::Context& context_;
  share::Key key_;
  std::vector<share::DeadLetters> letters_;  // not sent yet
  std::function<void()> done_;
  MonotonicTime reading_since_;
  MonotonicTime sent_or_logged_at_;
  share::Settings settings_;
  Result<Bytes> originals_;
  int64_t unreadable_offset_ = -1;  // The batch of letters that begins here has no originals.
};

}  // namespace

void send_dead_letters(Surroundings& surroundings, share::Key key, std::vector<share::DeadLetters> letters,
                       std::function<void()> done) {
  auto post = std::make_shared<Post>(surroundings, std::move(key), std::move(letters), std::move(done));
  surroundings.context.loop.post([post = std::move(post)] { post->attempt(); });
}

}  // namespace castellan::share_fetch
