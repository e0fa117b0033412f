// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "metadata/balance/model_file.h"

#include <unordered_map>

#include "metadata/balance/json_events.h"

namespace castellan::balance {

namespace {

constexpr size_t usual_replicas = 4;
constexpr size_t usual_entry_bytes = 80;
// The sums of sizes and rates must fit into 63 bits.
constexpr int64_t max_total = int64_t{1} << 62;

// Depth 1 is the document, 2 a list, 3 an entry, and 4 a list of broker ids.
class ModelReader final : public JsonEvents {
 public:
  Model model;
  std::string error;
  bool has_brokers = false;
  bool has_partitions = false;

  bool null() override {
    return member_ == Member::rack || (member_ >= Member::capacity && member_ != Member::other) || skip();
  }
  bool boolean(bool value) override {
    bool* field = member_ == Member::fenced       ? &broker_.fenced
                  : member_ == Member::cordoned   ? &broker_.cordoned
                  : member_ == Member::dead       ? &broker_.dead
                  : member_ == Member::counts_new ? &broker_.counts_new_replicas
                  : member_ == Member::moving     ? &partition_.moving
                                                  : nullptr;
    if (field) *field = value;
    return field || skip();
  }
  bool number_integer(int64_t value) override {
    if (member_ == Member::other) return skip();
    const bool is_long = member_ == Member::rate || (member_ >= Member::bytes && member_ <= Member::largest);
    if (value < (member_ == Member::leader || member_ == Member::largest ? -1 : 0) || (!is_long && value > INT32_MAX))
      return refuse(fmt::format("{} is out of range for \"{}\"", value, key_));
    const auto small = static_cast<int32_t>(value);
    switch (member_) {
      case Member::id: broker_.id = small; break;
      case Member::capacity: broker_.capacity = value; break;
      case Member::other_bytes: broker_.other_bytes = value; break;
      case Member::largest: broker_.largest_new_replica = value; break;
      case Member::partition: partition_.index = small; break;
      case Member::leader: leader_ = small; break;
      case Member::min_isr: min_isr_ = small; break;
      case Member::bytes: partition_.bytes = value; break;
      case Member::rate: partition_.bytes_per_second = value; break;
      case Member::replicas:
      case Member::isr:
        if (depth_ != 4) return wrong_type();
        (member_ == Member::isr ? partition_.isr : partition_.replicas).push_back(small);
        break;
      default: return wrong_type();
    }
    return true;
  }
  bool number_float(double value) override {
    if (member_ != Member::rate) return skip();
    return number_integer(static_cast<int64_t>(std::clamp(value, -1.0, static_cast<double>(max_total))));
  }
  bool string(std::string_view value) override {
    if (member_ == Member::rack) broker_.rack = value;
    else if (member_ == Member::topic) topic_ = value;
    else return skip();
    return true;
  }

  bool start_object() override {
    if (depth_ == 1) list_ = List::other;
    if (++depth_ != 3) return member_ == Member::other || wrong_type();
    broker_ = {.id = -1};
    partition_ = {.index = -1};
    partition_.replicas.reserve(usual_replicas);
    partition_.isr.reserve(usual_replicas);
    topic_.clear();
    leader_.reset();
    has_isr_ = false;
    min_isr_ = 1;
    return true;
  }
  bool key(std::string_view name) override {
    if (depth_ == 1) {
      list_ = name == "brokers" ? List::brokers : name == "partitions" ? List::partitions : List::other;
    } else if (depth_ == 3 && list_ != List::other) {
      std::tie(key_, member_) = member_named(name);
      has_isr_ |= member_ == Member::isr;
    }
    return true;
  }
  bool end_object() override {
    if (depth_-- != 3) return true;
    member_ = Member::other;
    return list_ == List::other || (list_ == List::brokers ? add_broker() : add_partition());
  }
  bool start_array() override {
    if (depth_ == 1) {
      has_brokers |= list_ == List::brokers;
      has_partitions |= list_ == List::partitions;
    }
    const bool is_valid = (depth_ == 3 && (member_ == Member::replicas || member_ == Member::isr)) || skip();
    ++depth_;
    return is_valid;
  }
  bool end_array() override { return --depth_ >= 0; }

 private:
  enum class List : uint8_t { brokers, partitions, other };
  // Those from `capacity` on may be null.
  enum class Member : uint8_t {
    id,
    rack,
    fenced,
    cordoned,
    dead,
    counts_new,
    topic,
    partition,
    replicas,
    isr,
    moving,
    bytes,
    capacity,
    other_bytes,
    largest,
    leader,
    min_isr,
    rate,
    other
  };

  using Row = std::pair<std::string_view, Member>;

  Row member_named(std::string_view name) const {
    using enum Member;
    static constexpr Row of_broker[] = {{"id", id},
                                        {"rack", rack},
                                        {"fenced", fenced},
                                        {"dead", dead},
                                        {"cordoned", cordoned},
                                        {"capacity", capacity},
                                        {"other_bytes", other_bytes},
                                        {"largest_new_replica", largest},
                                        {"counts_new_replicas", counts_new}};
    static constexpr Row of_partition[] = {{"topic", topic},     {"partition", partition}, {"replicas", replicas},
                                           {"isr", isr},         {"bytes", bytes},         {"leader", leader},
                                           {"min_isr", min_isr}, {"moving", moving},       {"bytes_per_second", rate}};
    const auto rows = list_ == List::brokers ? std::span<const Row>(of_broker) : std::span<const Row>(of_partition);
    const auto found = std::ranges::find(rows, name, &Row::first);
    return found == rows.end() ? Row{"", other} : *found;
  }

  // A value that no member takes is valid only inside an unknown member.
  bool skip() {
    if (depth_ == 2 && list_ != List::other) return refuse("it is no object");
    return member_ == Member::other || wrong_type();
  }
  bool wrong_type() { return refuse(fmt::format("\"{}\" has the wrong type", key_)); }
  bool refuse(std::string_view why) {
    const bool is_broker = list_ == List::brokers;
    error = fmt::format("entry {} of \"{}\": {}", 1 + (is_broker ? model.brokers.size() : model.partitions.size()),
                        is_broker ? "brokers" : "partitions", why);
    return false;
  }

  bool add_broker() {
    if (broker_.id < 0) return refuse("it needs an \"id\"");
    if (std::ranges::contains(model.brokers, broker_.id, &Broker::id))
      return refuse(fmt::format("broker {} is listed twice", broker_.id));
    model.brokers.push_back(broker_);
    return true;
  }

  bool add_partition() {
    const BrokerIds& replicas = partition_.replicas;
    if (topic_.empty() || partition_.index < 0 || replicas.empty())
      return refuse(R"(it needs "topic", "partition" and "replicas")");
    if (std::ranges::any_of(replicas, [&](int32_t id) { return std::ranges::count(replicas, id) > 1; }))
      return refuse("\"replicas\" names a broker twice");
    const int64_t amount = std::max(partition_.bytes, partition_.bytes_per_second);
    if (amount > (max_total - total_) / std::ssize(replicas)) return refuse("the sizes or rates add up to too much");
    total_ += amount * std::ssize(replicas);
    if (!has_isr_) partition_.isr = replicas;
    const auto in_sync = std::ranges::find_first_of(replicas, partition_.isr);
    partition_.leader = leader_.value_or(in_sync == replicas.end() ? -1 : *in_sync);
    const auto [known, is_new] = topics_.try_emplace(topic_, model.topics.size());
    if (is_new) model.topics.push_back({.name = topic_, .min_isr = min_isr_});
    partition_.topic = known->second;
    model.partitions.push_back(std::move(partition_));
    return true;
  }

  int depth_ = 0;
  List list_ = List::other;
  Member member_ = Member::other;
  std::string_view key_;
  Broker broker_;
  Partition partition_;
  std::string topic_;
  std::optional<int32_t> leader_;
  bool has_isr_ = false;
  int32_t min_isr_ = 1;
  std::unordered_map<std::string, uint32_t> topics_;
  int64_t total_ = 0;
};

}  // namespace

Result<Model> parse_model(std::string_view json) {
  ModelReader reader;
  reader.model.partitions.reserve(json.size() / usual_entry_bytes);
  if (const auto parsed = parse_json(json, reader); !parsed)
    return fail(ErrorCode::INVALID_REQUEST, "{}", reader.error.empty() ? parsed.error().message : reader.error);
  if (!reader.has_brokers || !reader.has_partitions)
    return fail(ErrorCode::INVALID_REQUEST, R"(it needs the lists "brokers" and "partitions")");
  Model& model = reader.model;
  std::vector<std::pair<uint32_t, int32_t>> keys;
  keys.reserve(model.partitions.size());
  for (const Partition& partition : model.partitions) keys.emplace_back(partition.topic, partition.index);
  std::ranges::sort(keys);
  if (const auto twice = std::ranges::adjacent_find(keys); twice != keys.end())
    return fail(ErrorCode::INVALID_REQUEST, "{}-{} is listed twice", model.topics[twice->first].name, twice->second);
  model.complete_brokers();
  return std::move(model);
}

}  // namespace castellan::balance
