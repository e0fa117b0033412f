// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/tls/renewal.h"

#include <algorithm>

#include "auth/tls/tls_transport.h"
#include "common/base/words.h"
#include "system/io/posix/small_file.h"

namespace castellan::tls {
namespace {

// Differs whenever the stores may differ. It holds secrets: it is only compared.
std::string stamp_of(const Result<config::SecuritySettings>& settings) {
  if (!settings) return settings.error().message;
  constexpr config::TextKey files[] = {"ssl.keystore.location", "ssl.truststore.location"};
  constexpr config::TextKey texts[] = {
      "ssl.keystore.key", "ssl.keystore.certificate.chain", "ssl.truststore.certificates", "ssl.keystore.password",
      "ssl.key.password", "ssl.truststore.password"};
  std::string stamp;
  for (const config::TextKey key : files) stamp += io::file_stamp(settings->text(key)) + '\0';
  for (const config::TextKey key : texts) stamp += settings->text(key) + '\0';
  return stamp;
}

// ACLs name the subject, and clients the hosts.
Result<void> keeps_names(const X509* old, const Context& next, const config::SecuritySettings& settings) {
  bool subject = settings.boolean("ssl.allow.dn.changes"), hosts = settings.boolean("ssl.allow.san.changes");
  for (const KeyEntry& entry : next.keys) {
    subject |= words::lower_case(subject_of(entry.chain.front().get())) == words::lower_case(subject_of(old));
    hosts |= std::ranges::includes(alternative_names(entry.chain.front().get()), alternative_names(old));
  }
  if (!subject) {
    return fail(ErrorCode::INVALID_CONFIG,
                "Keystore DistinguishedName does not match: the new one is not {}. Restart the node, or have "
                "ssl.allow.dn.changes=true",
                subject_of(old));
  }
  if (hosts) return {};
  return fail(ErrorCode::INVALID_CONFIG,
              "Keystore SubjectAltNames do not match: the new one lacks some of {}. Restart the node, or have "
              "ssl.allow.san.changes=true",
              fmt::join(alternative_names(old), ", "));
}

}  // namespace

Result<std::shared_ptr<Renewal>> Renewal::open(Source source, Use use) {
  std::shared_ptr<Renewal> renewal(new Renewal(use));
  TRY_VOID(renewal->adopt(std::move(source)));
  return renewal;
}

ContextPtr Renewal::current() const {
  const std::lock_guard lock(reading_);
  return current_;
}

void Renewal::put_in_force(ContextPtr context) {
  const std::lock_guard lock(reading_);
  current_.swap(context);
}

Result<ContextPtr> Renewal::successor(const config::SecuritySettings& settings) const {
  const ContextPtr old = current();
  TRY(auto next, Context::load(settings, use_));
  for (const KeyEntry& entry : old->keys) TRY_VOID(keeps_names(entry.chain.front().get(), *next, settings));
  // Stores that fail with themselves, as when they have expired, may be replaced by anything.
  if (!use_.connects || !try_handshake(old, old)) return next;
  auto both_ways = try_handshake(old, next);
  if (both_ways) both_ways = try_handshake(next, old);
  if (both_ways) return next;
  return fail(ErrorCode::INVALID_CONFIG,
              "nodes with the old stores and the new would refuse each other ({}). A new authority goes into all "
              "truststores first",
              both_ways.error().message);
}

Result<void> Renewal::check(const config::SecuritySettings& settings) const {
  TRY_VOID(successor(settings));
  return {};
}

Result<void> Renewal::adopt(Source source) {
  const std::lock_guard lock(changing_);
  source_ = std::move(source);
  const auto settings = source_();
  stamp_taken_.reset();
  stamp_seen_ = stamp_tried_ = stamp_of(settings);
  TRY(auto context, settings ? Context::load(*settings, use_) : unexpected(settings.error()));
  put_in_force(std::move(context));
  stamp_taken_ = stamp_seen_;
  return {};
}

Result<bool> Renewal::reload(Source source) {
  const std::lock_guard lock(changing_);
  TRY(const auto settings, source());
  std::string stamp = stamp_of(settings);
  if (stamp == stamp_taken_) return false;
  TRY(auto context, successor(settings));
  put_in_force(std::move(context));
  source_ = std::move(source);
  stamp_taken_ = std::move(stamp);
  return true;
}

Result<bool> Renewal::follow_files() {
  const std::lock_guard lock(changing_);
  const auto settings = source_();
  const std::string stamp = stamp_of(settings);
  constexpr int calls_between_tries = 60;  // a certificate may not have been valid yet
  if (std::exchange(stamp_seen_, stamp) != stamp || stamp == stamp_taken_) return false;
  if (std::exchange(stamp_tried_, stamp) == stamp && ++calls_ % calls_between_tries != 0) return false;
  TRY(auto context, settings ? successor(*settings) : unexpected(settings.error()));
  put_in_force(std::move(context));
  stamp_taken_ = stamp_seen_;
  return true;
}

}  // namespace castellan::tls
