// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// When the balancer plans, and for how long a plan is in force. moves.cc runs its moves.

#include "metadata/controller/balancer/balancer.h"

#include "metadata/controller/sliced_change.h"
#include "protocol/wire/log_reports.h"
#include "protocol/wire/remote_reports.h"

namespace castellan::controller {

namespace {

constexpr std::chrono::milliseconds balancer_check_interval{200};
// A check visits each reassignment, so it is rarer when there are very many.
constexpr std::chrono::microseconds check_delay_per_reassignment{10};
constexpr std::chrono::seconds max_wait_for_listings{30};
// Rules 2 to 5 wait for this many intervals after a change of the brokers, or a failover.
constexpr int stable_intervals = 3;
// The sizes of a plan are outdated after this many intervals.
constexpr int plan_intervals = 20;

}  // namespace

std::vector<wire::RawTaggedField> Balancer::on_heartbeat(const Image& image, const image::BrokerRegistration& broker,
                                                         std::span<const wire::RawTaggedField> fields) {
  if (!settings_.is_on()) return {};
  // Only Castellan's brokers send that tag. A malformed report must not cost the broker its session.
  const bool can_report = std::ranges::contains(fields, wire::log_reports_tag, &wire::RawTaggedField::tag);
  const auto report = wire::decode_load_report(fields);
  if (!can_report || !report) {
    loads_.on_silent_broker(broker);
    return {};
  }
  if (const auto& given = *report) {
    loads_.on_report(image, broker, *given, wire::decode_directory_loads(fields));
    loads_.on_waiting_copies(image, broker.id, wire::find_waiting_copies(fields));
  }
  return {wire::encode_load_request({static_cast<int32_t>(settings_.interval.count()), loads_.wants_listing(broker),
                                     static_cast<int8_t>(settings_.rules.disk_limit_percent)})};
}

void Balancer::on_unfenced(NodeId broker) {
  failures_.on_unfenced(broker);
  // A restart may have removed the cause of a failed copy.
  std::erase_if(avoided_until_, [&](const auto& avoided) { return avoided.first.second == broker; });
}

void Balancer::read_settings(const Context& context, ControllerResult& result) {
  config::ConfigMap selected = balance::ContinuousSettings::select(context.image.configs.of_cluster());
  if (selected == dynamic_settings_) return;
  auto parsed = balance::ContinuousSettings::parse(*context.settings.server, selected);
  dynamic_settings_ = std::move(selected);
  if (!parsed) result.notes.push_back("The balancer is off until its setting is fixed: " + parsed.error().message);
  const auto last_rule_before = settings_.last_rule;
  settings_ = parsed.value_or(balance::ContinuousSettings());
  if (settings_.last_rule != last_rule_before) {
    const char* mode = !settings_.is_on() ? "off" : settings_.last_rule == balance::Rule::leaders ? "full" : "repair";
    result.notes.push_back(fmt::format("The balancer's mode is {}", mode));
  }
  drop_plan();
  awaited_.reset();
  next_interval_ = context.now.monotonic;
  if (settings_.is_on()) return;
  // Nothing keeps these up to date while the mode is off.
  loads_ = {};
  failures_ = {};
  reports_due_ = MonotonicTime::never();
  problems_.clear();
  unmovable_partitions_ = 0;
  status_ = {};
}

void Balancer::drop_plan() {
  plan_.reset();
  for (auto& [key, move] : moves_) move.planned.reset();
}

void Balancer::begin_interval(const Context& context) {
  const MonotonicTime now = context.now.monotonic;
  const bool has_listings = loads_.is_complete(context.image.cluster);
  reports_due_ = has_listings ? MonotonicTime::never() : std::min(reports_due_, now + max_wait_for_listings);
  if (!has_listings && now < reports_due_) return;
  next_interval_ = now + settings_.interval;
  blocked_at_.reset();
  loads_.advance(context.image);
  if (plan_ || !awaited_.expired() || failures_.is_outage() || throttles_.is_command_running(now)) return;

  // The rest prevents oscillation. It must not keep a new broker empty.
  balance::BrokerIds staying;
  for (const balance::Broker& broker : failures_.brokers()) {
    if (!broker.is_leaving()) staying.push_back(broker.id);
  }
  if (std::exchange(staying_brokers_, staying) != staying) resting_until_.clear();
  std::erase_if(resting_until_, [&](const auto& resting) { return resting.second <= now; });
  std::erase_if(avoided_until_, [&](const auto& avoided) { return avoided.second <= now; });

  Planning::Input input{.image = context.image, .settings = settings_, .loads = loads_};
  input.static_min_isr = context.settings.server->values.integer("min.insync.replicas");
  for (const auto& [key, until] : resting_until_) input.resting.insert(input.resting.end(), key);
  for (const auto& [copy, until] : avoided_until_) input.avoided[copy.first].push_back(copy.second.value);
  if (failures_.stable_for() >= stable_intervals * settings_.interval)
    input.last_rule = settings_.last_rule.value_or(input.last_rule);
  awaited_ = due_planning_ = std::make_shared<Planning>(std::move(input), failures_.brokers());
}

void Balancer::on_planned(const std::shared_ptr<Planning>& planning) {
  if (awaited_.lock() != planning) return;
  awaited_.reset();
  planning->input = {};
  plan_ = planning;
  plan_expires_ = MonotonicTime::never();
  problems_ = plan_->problems;
  unmovable_partitions_ = plan_->stuck_partitions;
  status_.deviation = plan_->deviation;
  blocked_at_.reset();
}

void Balancer::check_plan(const Context& context) {
  if (!plan_) return;
  const MonotonicTime now = context.now.monotonic;
  plan_expires_ = std::min(plan_expires_, now + plan_intervals * settings_.interval);
  const bool have_brokers_changed =
      (plan_->brokers != failures_.brokers() || failures_.is_outage()) && !planted(Fault::balancer_keeps_outdated_plan);
  const bool is_exhausted = !plan_->schedule || plan_->schedule->waiting().empty();
  if (is_exhausted || have_brokers_changed || now >= plan_expires_ || throttles_.is_command_running(now)) drop_plan();
}

std::optional<ControllerResult> Balancer::tick(const Context& context) {
  const MonotonicTime now = context.now.monotonic;
  if (now < next_check_) return std::nullopt;
  next_check_ = now + balancer_check_interval +
                check_delay_per_reassignment * static_cast<int64_t>(context.image.topics.reassigning.size());
  ControllerResult result;
  read_settings(context, result);
  throttles_.observe(context.image, now);
  if (settings_.is_on()) {
    failures_.update(context, settings_.failure_time, result.notes);
    check_plan(context);
  }
  MarkedThrottles::Need need = follow_moves(context);
  ControllerResult changes;
  if (settings_.is_on()) {
    const balance::Observation observation = observe(context);
    balance::Executor executor(observation, settings_.rules);
    check_reassignments(context, executor, changes);
    if (plan_ && context.changes->next() == nullptr) start_wave(context, executor, need, changes);
    // A plan must not be made from an image that lacks this check's records.
    if (now >= next_interval_ && changes.records.empty()) begin_interval(context);
    need.rate = settings_.throttle;
    need.keeps_rates = plan_ != nullptr;
  }
  // The throttles precede the reassignments in the metadata log, so no broker copies without them.
  throttles_.update(context, need, result);
  std::ranges::move(changes.records, std::back_inserter(result.records));
  std::ranges::move(changes.notes, std::back_inserter(result.notes));

  status_.running_moves = std::ssize(need.moves);
  status_.waiting_moves = plan_ ? std::ssize(plan_->schedule->waiting()) : 0;
  status_.remaining_bytes = plan_ ? plan_->schedule->waiting_bytes() : 0;
  for (const auto& [key, move] : moves_) {
    const size_t added = std::max<size_t>(context.image.topics.partition(key)->adding().size(), 1);
    status_.remaining_bytes += std::max<int64_t>(loads_.of(key).bytes, 0) * static_cast<int64_t>(added);
  }
  if (result.records.empty() && result.notes.empty()) return std::nullopt;
  return result;
}

}  // namespace castellan::controller
