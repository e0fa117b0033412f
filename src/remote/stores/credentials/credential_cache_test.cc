// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/credentials/credential_cache.h"

#include <gtest/gtest.h>

#include "remote/stores/test_transport.h"

namespace castellan::stores::credential_cache_test {

using namespace std::chrono_literals;

struct CachedCredentials : testing::Test {
  void ask() {
    cache.get([this](const Result<Credentials>& result) { got += result ? result->key_id : "!"; });
  }
  void answer(const std::string& id, std::chrono::milliseconds life) {
    const auto done = fetches.back();
    done(Credentials{id, "secret", "", net.now().wall + life});
  }
  void refuse() { fetches.back()(fail(ErrorCode::KAFKA_STORAGE_ERROR, "down")); }

  TestTransport net;
  std::vector<io::Done<Credentials>> fetches;
  CredentialCache cache{net, [this](const io::Done<Credentials>& done) { fetches.push_back(done); }};
  std::string got;
};

TEST_F(CachedCredentials, RefreshBeginsEarlyAndDelaysNoRequest) {
  ask();
  ask();
  answer("a", 1h);
  net.elapsed = 54min;
  ask();
  EXPECT_EQ(fetches.size(), 1U);
  net.elapsed = 56min;
  ask();
  ask();
  ASSERT_EQ(fetches.size(), 2U);
  answer("b", 1h);
  ask();
  EXPECT_EQ(got, "aaaaab");
}

TEST_F(CachedCredentials, OldOnesServeUntilTheyExpire) {
  ask();
  answer("a", 1h);
  net.elapsed = 56min;
  ask();
  refuse();
  ask();
  EXPECT_EQ(fetches.size(), 2U);
  net.elapsed = 61min;
  ask();
  refuse();
  EXPECT_EQ(got, "aaa!");
}

TEST_F(CachedCredentials, OnesThatSeemExpiredAreTriedWithoutAFetchPerRequest) {
  ask();
  answer("a", -1h);
  ask();
  EXPECT_EQ(got, "aa");
  EXPECT_EQ(fetches.size(), 1U);
}

}  // namespace castellan::stores::credential_cache_test
