// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "sim/broker_reactors.h"

namespace castellan::sim {

size_t reactors_of_seed(uint64_t seed) { return 1 + Prng(seed ^ 0x3c6ef372fe94f82bULL).below(4); }

class BrokerReactors::Other final : public io::Loop, public io::Channel, public std::enable_shared_from_this<Other> {
 public:
  Other(BrokerReactors& all, size_t index, Prng& random)
      : lane(all.schedule_.lane({std::chrono::microseconds(1), std::chrono::microseconds(120)}, random)),
        all_(all),
        index_(index) {}

  void post(Task task) override {
    if (!lane) return;
    lane->post([this, task = std::move(task)] {
      all_.end_handler();  // a checker may have claimed partitions
      all_.owner_.run(task);
    });
  }

  void wake_at(MonotonicTime due) override {
    if (due >= alarm_) return;
    alarm_ = due;
    all_.schedule_.after(std::max<Duration>(due - all_.schedule_.now(), {}), [weak = weak_from_this(), due] {
      const auto self = weak.lock();
      if (!self || self->alarm_ != due) return;
      self->alarm_ = MonotonicTime::never();
      self->post([same = self.get()] { same->all_.owner_.tick(same->index_); });
    });
  }

  void send(const io::Endpoint& to, int16_t key, int16_t version, Bytes body, Duration timeout,
            Callback done) override {
    all_.brokers_.send(to, key, version, std::move(body), timeout,
                       [weak = weak_from_this(), done = std::move(done)](Result<Bytes> response) {
                         if (const auto self = weak.lock())
                           self->post([done, response = std::move(response)]() mutable { done(std::move(response)); });
                       });
  }

  std::unique_ptr<Schedule::Lane> lane;

 private:
  BrokerReactors& all_;
  size_t index_;
  MonotonicTime alarm_ = MonotonicTime::never();
};

BrokerReactors::BrokerReactors(Schedule& schedule, Prng& random, size_t count, io::Channel& brokers, Owner owner)
    : schedule_(schedule),
      brokers_(brokers),
      owner_(std::move(owner)),
      balancer_(*this, count, count > 1 ? random.next() : 0) {
  for (size_t i = 1; i < count; ++i) others_.push_back(std::make_shared<Other>(*this, i, random));
}

BrokerReactors::~BrokerReactors() = default;

void BrokerReactors::add_to(broker::Surroundings& surroundings) {
  if (others_.empty()) return;
  const auto hook = [this](size_t reactor) {
    return owner_.before_lock ? std::function<void()>([this, reactor] { owner_.before_lock(reactor); }) : nullptr;
  };
  surroundings.balancer = &balancer_;
  surroundings.before_lock = hook(0);
  for (size_t i = 1; i < count(); ++i)
    surroundings.other_reactors.push_back({others_[i - 1].get(), others_[i - 1].get(), hook(i)});
}

void BrokerReactors::handle(broker::Broker& broker, broker::RequestPtr request, io::Placement& placement) {
  if (!others_.empty() && broker::Broker::serves_on_any_reactor(request->start().api->key)) {
    balancer_.place(placement, schedule_.now());
    request->reactor = placement.reactor;
  }
  if (request->reactor == 0) return broker.handle(std::move(request));
  Other& other = *others_[request->reactor - 1];
  other.post([this, &broker, request = std::move(request)] {
    const auto suspended = std::exchange(api_in_handler_, static_cast<int16_t>(request->start().api->key));
    broker.handle(request);
    api_in_handler_ = suspended;
  });
}

bool BrokerReactors::have_work() const {
  return std::ranges::any_of(others_, [](const auto& other) { return other->lane && other->lane->has_work(); });
}

void BrokerReactors::hold_until(size_t reactor, MonotonicTime time) {
  if (const auto& lane = others_[reactor - 1]->lane) lane->hold_until(time);
}

void BrokerReactors::hold_all_until(MonotonicTime time) {
  for (size_t i = 1; i < count(); ++i) hold_until(i, time);
}

void BrokerReactors::stop() {
  for (const auto& other : others_) other->lane.reset();
}

void BrokerReactors::end_handler() {
  for (const auto& task : std::exchange(after_handler_, {})) task();
}

}  // namespace castellan::sim
