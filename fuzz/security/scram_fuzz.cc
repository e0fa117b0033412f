// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Lines as the messages of a SCRAM client, and of a server. Who does not know the password never gets through.

#include "auth/sasl/mechanism.h"
#include "common/base/check.h"
#include "common/base/words.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const std::string_view input = as_text({data, size});
  constexpr auto mechanism = security::ScramMechanism::SCRAM_SHA_256;
  static const sasl::ScramUser user{to_bytes("salt"), security::scram_keys(mechanism, as_bytes(sasl::random_text(32))),
                                    4096};
  static const auto acceptor =
      sasl::scram_acceptor(mechanism, {[](auto, auto&) { return user; }, [](auto&) { return std::nullopt; }});
  static const auto initiator = sasl::scram_initiator(mechanism, {.options = {{"username", "a"}}});
  // A # stands for the nonce that the other side has sent, which no fuzzer guesses.
  const auto with_nonce = [](std::string_view line, std::string_view heard) {
    const auto nonce = words::split(heard.substr(std::min(heard.find("r="), heard.size())), ',').front();
    return fmt::format("{}", fmt::join(words::split(line, '#', 2), nonce));
  };
  const auto exchange = acceptor.begin();
  const auto attempt = initiator("host");
  Result<std::string> answer;
  auto message = attempt->step("");
  for (const auto line : words::split(input, '\n', 3)) {
    if (answer) answer = exchange->step(with_nonce(line, *answer), {});
    if (message) message = attempt->step(with_nonce(line, **message));
    CHECK(!exchange->identity && (!message || *message));
  }
  return 0;
}
