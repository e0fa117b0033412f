// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "system/net/reactor_pool.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <fstream>

#include "common/base/crash.h"
#include "common/logging/logger.h"
#include "system/net/reactor_core.h"

namespace castellan::net {
namespace {

// A new descriptor has the lowest free number, so the reactor will get the numbers that these get.
bool has_descriptors_for_a_reactor(int limit) {
  std::array<int, 4> probes{};
  for (int& probe : probes) probe = ::eventfd(0, EFD_CLOEXEC);
  const bool fit = std::ranges::all_of(probes, [limit](int probe) { return probe >= 0 && probe < limit; });
  for (const int probe : probes) {
    if (probe >= 0) ::close(probe);
  }
  return fit;
}

}  // namespace

ReactorPool::ReactorPool(Reactor& main, Options options)
    : options_(std::move(options)), slots_(options_.size), balancer_(*this, options_.size, options_.random_seed) {
  slots_[0].running = &main;
}

// Tasks of one reactor own connections and listeners of others, so no reactor is destroyed while any has tasks.
ReactorPool::~ReactorPool() {
  stop();
  if (std::ranges::none_of(slots_, [](const Slot& slot) { return slot.reactor != nullptr; })) return;
  for (size_t i = 0; i < size(); ++i) {
    if (Reactor* reactor = find(i)) reactor->discard();
  }
}

Duration ReactorPool::busy_time(size_t index) {
  Reactor* reactor = find(index);
  return reactor ? reactor->turns().busy_so_far() : Duration::zero();
}

MonotonicTime ReactorPool::running_since(size_t index) {
  Reactor* reactor = find(index);
  return reactor ? reactor->turns().running_since() : MonotonicTime::never();
}

auto ReactorPool::cpu_times(size_t index) -> std::optional<CpuTimes> {
  Reactor* reactor = find(index);
  if (!options_.adapts_to_contention || reactor == nullptr) return std::nullopt;
  std::ifstream file(fmt::format("/proc/self/task/{}/schedstat", reactor->core().kernel_thread.load()));
  int64_t running = 0;
  int64_t waiting = 0;
  if (!(file >> running >> waiting)) return std::nullopt;
  return CpuTimes{.running = Duration(running), .waiting = Duration(waiting)};
}

bool ReactorPool::start(size_t index) {
  const std::lock_guard lock(mutex_);
  Slot& slot = slots_[index];
  if (stopped_ || slot.reactor) return !stopped_;
  try {
    if (!has_descriptors_for_a_reactor(options_.descriptor_limit))
      throw std::system_error(EMFILE, std::generic_category());  // as the reactor's constructor would
    auto reactor = std::make_unique<Reactor>();
    if (options_.prepare) options_.prepare(index, *reactor);
    slot.thread = std::thread([reactor = reactor.get(), name = fmt::format("reactor-{}", index)] {
      begin_thread(name);
      reactor->run();
    });
    slot.reactor = std::move(reactor);
  } catch (const std::runtime_error& error) {
    if (!std::exchange(warned_, true)) {
      logging::network.warn(
          "reactor {} cannot start: {}. The others serve its share. Raise the limits of open files and threads", index,
          error.what());
    }
    return false;
  }
  slot.running.store(slot.reactor.get(), std::memory_order_release);
  return true;
}

void ReactorPool::stop(const std::function<void(size_t)>& last) {
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
  }
  for (size_t i = 1; i < size(); ++i) {
    Slot& slot = slots_[i];
    if (!slot.thread.joinable()) continue;
    slot.reactor->post([&slot, &last, i] {
      if (last) last(i);
      slot.reactor->stop();
    });
    slot.thread.join();
  }
}

}  // namespace castellan::net
