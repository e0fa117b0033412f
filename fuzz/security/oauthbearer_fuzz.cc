// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lines as the messages of an OAUTHBEARER client, and as the frames of a connection that has not logged in.

#include "auth/sasl/session.h"
#include "common/base/words.h"
#include "system/io/posix/posix_file_system.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const std::string_view input = as_text({data, size});
  static const auto clock = io::make_system_clock();
  static const auto acceptor = *sasl::oauth_acceptor({*config::SecuritySettings::of({}), {}, *clock});
  static const auto offer = std::make_shared<sasl::Offer>(sasl::Offer{
      {{"O", acceptor}, {"P", sasl::plain_acceptor({.options = {{"user_a", "b"}}}), std::chrono::hours(1)}}});
  const auto lines = words::split(input, '\n');
  const auto exchange = acceptor.begin();
  for (const auto line : lines) {
    if (!exchange->step(line, {}) || exchange->identity) break;
  }
  const auto session = sasl::make_session(offer, *clock);
  for (const auto line : lines) {
    if (!session->passes(as_bytes(line), clock->monotonic()) && !session->step(as_bytes(line)).refusal.empty()) break;
  }
  return 0;
}
