// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/quotas.h"
#include "common/metrics/table.h"

#include <mutex>

namespace castellan::broker {

namespace {

constexpr std::array quota_keys{"producer_byte_rate", "consumer_byte_rate", "request_percentage"};  // by Kind

// A client id may have 32 KiB.
std::optional<std::string> account_name(const std::optional<std::string>& name) {
  if (!name || name->size() <= 256) return name;
  return fmt::format("{:.64}...{:x}", *name, std::hash<std::string>{}(*name));
}

}  // namespace

bool limits_request_time(const image::Image& image) {
  for (const auto& [entity, quotas] : image.client_quotas) {
    if (quotas.contains("request_percentage")) return true;
  }
  return false;
}

// What the metrics' thread reads.
struct Quotas::Page {
  struct Row {
    metrics::Labels labels;
    double rate, limit, waited_seconds;
  };
  std::mutex mutex;
  std::vector<Row> rows;
};

Quotas::Quotas(const io::Clock& clock, const config::ServerConfig& config, metrics::Registry& registry)
    : clock_(clock),
      unused_meter_(config.values.integer("quota.window.num"),
                    std::chrono::seconds(config.values.integer("quota.window.size.seconds"))),
      page_(std::make_shared<Page>()) {
  for (const Kind kind : {produce, fetch, time})
    throttled_[kind] = &registry.counter(metric::castellan_quota_throttled_total, {{"quota", quota_keys[kind]}});
  registry.on_read([page = page_](metrics::Readings& to) {
    const std::lock_guard lock(page->mutex);
    for (const auto& row : page->rows) {
      to.gauge(metric::castellan_quota_rate, row.rate, row.labels);
      to.gauge(metric::castellan_quota_limit, row.limit, row.labels);
      to.counter(metric::castellan_quota_throttle_seconds_total, row.waited_seconds, row.labels);
    }
  });
}

void Quotas::on_changed(const image::Image& image) {
  const std::lock_guard lock(mutex_);
  limits_.client_quotas = image.client_quotas;
  clients_.clear();
  for (const auto& [entity, quotas] : limits_.client_quotas) {
    for (const std::string_view key : quota_keys) {
      if (!quotas.contains(key)) continue;
      any_ = true;
      return;
    }
  }
  any_ = false;
  accounts_.clear();
}

void Quotas::on_closed(uint64_t connection) {
  const std::lock_guard lock(mutex_);
  clients_.erase(connection);
}

std::shared_ptr<Charge> Quotas::open(const Request& request) {
  if (request.principal().empty()) return nullptr;  // this node itself
  const std::lock_guard lock(mutex_);
  Client& client = clients_[request.connection()];
  if (client.principal != request.principal() || client.client_id != request.start().client_id) {
    client = {request.principal(), request.start().client_id};
    forget_idle();
    for (const Kind kind : {produce, fetch, time}) client.accounts[kind] = account_of(kind, client);
  }
  const wire::ApiKey api = request.start().api->key;
  QuotaAccountPtr bytes;
  if (api == wire::ApiKey::PRODUCE) bytes = client.accounts[produce];
  if (api == wire::ApiKey::FETCH || api == wire::ApiKey::SHARE_FETCH) bytes = client.accounts[fetch];
  if (!bytes && !client.accounts[time]) return nullptr;
  return std::make_shared<Charge>(clock_, client.accounts[time], std::move(bytes));
}

QuotaAccountPtr Quotas::account_of(Kind kind, const Client& client) {
  const auto quota = security::quota_of(limits_, quota_keys[kind], client.principal, client.client_id);
  if (!quota || !(quota->limit > 0)) return nullptr;
  Key key{kind, account_name(quota->user), account_name(quota->client_id)};
  if (accounts_.size() >= max_accounts && !accounts_.contains(key)) key = {.kind = kind, .shared_limit = quota->limit};
  QuotaAccountPtr& account = accounts_[key];
  if (!account) account = std::make_shared<QuotaAccount>(unused_meter_, *throttled_[kind]);
  const std::lock_guard lock(account->mutex);
  account->meter.limit = quota->limit;
  return account;
}

void Quotas::forget_idle() {
  const MonotonicTime now = clock_.monotonic();
  if (now < next_forgetting_) return;
  next_forgetting_ = now + std::chrono::seconds(1);
  std::erase_if(accounts_, [&](const auto& entry) {
    if (entry.second.use_count() > 1) return false;
    const std::lock_guard lock(entry.second->mutex);
    return entry.second->meter.is_idle(now);
  });
}

void Quotas::update_metrics() {
  constexpr size_t max_rows = 1000;
  const std::lock_guard all(mutex_);
  forget_idle();
  const MonotonicTime now = clock_.monotonic();
  std::multimap<double, const decltype(accounts_)::value_type*> busiest;
  for (const auto& entry : accounts_) {
    if (entry.first.shared_limit > 0) continue;
    const std::lock_guard lock(entry.second->mutex);
    busiest.emplace(entry.second->meter.per_second(now) / entry.second->meter.limit, &entry);
    if (busiest.size() > max_rows) busiest.erase(busiest.begin());
  }
  std::vector<Page::Row> rows;
  for (const auto& [share, entry] : busiest) {
    const auto& [key, account] = *entry;
    const std::lock_guard lock(account->mutex);
    metrics::Labels labels{{"quota", quota_keys[key.kind]}};
    if (key.user) labels.emplace_back("user", *key.user);
    if (key.client_id) labels.emplace_back("client_id", *key.client_id);
    rows.push_back({std::move(labels), share * account->meter.limit, account->meter.limit,
                    std::chrono::duration<double>(account->waited).count()});
  }
  const std::lock_guard lock(page_->mutex);
  page_->rows = std::move(rows);
}

}  // namespace castellan::broker
