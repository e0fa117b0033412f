// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/tls/renewal.h"

#include <gtest/gtest.h>

namespace castellan::tls {
namespace renewal_test {

TEST(Renewal, a_store_that_was_refused_is_tried_again_now_and_then_though_its_file_is_the_same) {
  const auto renewal = Renewal::open([] { return config::SecuritySettings::of({}); }, {.connects = true}).value();
  const ContextPtr first = renewal->current();
  const auto tries_in = [&](int calls) {
    int tries = 0;
    while (calls-- > 0) tries += renewal->follow_files().value_or(true) ? 1 : 0;
    return tries;
  };
  EXPECT_EQ(tries_in(120), 0);
  const config::ConfigMap no_store{{"ssl.truststore.location", CASTELLAN_SOURCE_DIR "/LICENSE.txt"}};
  EXPECT_FALSE(renewal->adopt([&] { return config::SecuritySettings::of(no_store); }));
  EXPECT_EQ(tries_in(120), 2);
  EXPECT_EQ(renewal->current(), first);
}

}  // namespace renewal_test
}  // namespace castellan::tls
