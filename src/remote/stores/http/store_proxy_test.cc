// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/stores/http/store_proxy.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace castellan::stores::store_proxy_test {

// The proxy, or the message of the error.
std::string proxy(const char* options, const char* variable = "", const char* url = "https://s3.corp.test") {
  ::setenv("_JAVA_OPTIONS", options, 1);
  ::setenv("http_proxy", variable, 1);
  ::setenv("no_proxy", "a.test, .b.test,10.*,", 1);
  const auto found = store_proxy(parse_url(url).value());
  for (const char* name : {"_JAVA_OPTIONS", "http_proxy", "no_proxy"}) ::unsetenv(name);
  return found ? *found : found.error().message;
}

TEST(StoreProxy, HttpsEndpointFallsBackToTheHttpSettings) {
  EXPECT_EQ(proxy("-Dhttps.proxyHost=s -Dhttp.proxyHost=p", "http://v:1"), "http://s:443");
  EXPECT_EQ(proxy("-Dhttp.proxyHost=p -Dhttp.proxyPort=3128", "http://v:1"), "http://p:3128");
  EXPECT_EQ(proxy("", "http://v:1"), "http://v:1");
  EXPECT_EQ(proxy("", "v:1"), "");
}

TEST(StoreProxy, ExemptHostIsReachedDirectly) {
  for (const char* url : {"http://a.test", "http://x.a.test", "http://x.b.test", "http://10.test", "http://localhost"})
    EXPECT_EQ(proxy("", "http://v:1", url), "") << url;
  EXPECT_EQ(proxy("", "http://v:1", "http://aa.test"), "http://v:1");
  EXPECT_EQ(proxy("-Dhttp.nonProxyHosts=*.corp.test", "http://v:1"), "");
}

TEST(StoreProxy, LoginIsEncodedAndIsInNoMessage) {
  EXPECT_EQ(proxy("-Dhttp.proxyHost=p -Dhttp.proxyUser=u -Dhttp.proxyPassword=a@%"), "http://u:a%40%25@p:80");
  EXPECT_EQ(proxy("", "http://u:a%20@b@v:1"), "http://u:a%20%40b@v:1");
  EXPECT_EQ(proxy("", "http://u:secret@v:port"), "http_proxy is not the address of an HTTP proxy");
}

}  // namespace castellan::stores::store_proxy_test
