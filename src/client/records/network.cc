// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "client/records/network.h"

namespace castellan::client::records {

namespace {

// A signal that comes just before a wait does not end it.
constexpr Milliseconds wait_max(500);

}  // namespace

MonotonicTime monotonic_now() { return {Duration(std::chrono::steady_clock::now().time_since_epoch()).count()}; }

int64_t wall_now() {
  return std::chrono::duration_cast<Milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

Network::Network(const ClientSettings& settings, Surroundings surroundings)
    : settings_(settings), surroundings_(std::move(surroundings)), random_(surroundings_.seed) {}

Network::~Network() = default;

Link& Network::link(const io::Endpoint& to, Lane lane) {
  return links_.try_emplace({to, lane}, *this, to).first->second;
}

bool Network::wait(MonotonicTime until, int input) {
  watched_.clear();
  // A reply's callback may add a link, which is not part of this wait.
  std::vector<Link*> links;
  links.reserve(links_.size());
  for (auto& [name, link] : links_) {
    links.push_back(&link);
    watched_.push_back(link.before_waiting());
  }
  watched_.push_back({.fd = input, .events = POLLIN});
  const Duration time = std::clamp<Duration>(std::min(until, wake_at_) - monotonic_now(), {}, wait_max);
  const timespec timeout{.tv_sec = 0, .tv_nsec = time.count()};
  ::ppoll(watched_.data(), watched_.size(), &timeout, nullptr);
  now_ = monotonic_now();
  for (size_t index = 0; index < links.size(); ++index) links[index]->after_waiting(watched_[index].revents);
  wake_at_ = MonotonicTime::never();
  return watched_.back().revents != 0;
}

bool Network::due(MonotonicTime time) {
  if (time > now_) wake_at(time);
  return time <= now_;
}

void Network::end(Error error) {
  if (health_) health_ = unexpected(std::move(error));
  wake_at({});
}

void Network::warn(const std::string& message) {
  if (now_ >= forget_warnings_at_) {
    warned_.clear();
    forget_warnings_at_ = now_ + std::chrono::seconds(30);
  }
  if (warned_.insert(message).second) surroundings_.warn(fmt::format("[clientId={}] {}", settings_.client_id, message));
}

}  // namespace castellan::client::records
