// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/config/mask_secrets.h"

#include <gtest/gtest.h>

namespace castellan::config {
namespace mask_secrets_test {

TEST(MaskSecrets, values_of_secrets_are_hidden_and_the_reason_stays) {
  EXPECT_EQ(mask_secrets("Invalid value 3ssl.key.password=a=b for configuration x"),
            "Invalid value 3ssl.key.password=[hidden] for configuration x");
  EXPECT_EQ(mask_secrets(R"(username="a" PASSWORD="b\" c" user_d='e f' clientSecret="open)"),
            R"(username="a" PASSWORD=[hidden] user_d=[hidden] clientSecret=[hidden])");
  EXPECT_EQ(mask_secrets("aws.access.key.id=a aws.secret.access.key=b aws.session.token=c s3.region=d"),
            "aws.access.key.id=[hidden] aws.secret.access.key=[hidden] aws.session.token=[hidden] s3.region=d");
}

TEST(MaskSecrets, blanks_around_the_sign_hide_nothing) {
  EXPECT_EQ(mask_secrets("3ssl.key.password = a for x"), "3ssl.key.password = [hidden] for x");
  EXPECT_EQ(mask_secrets("password\t=a password= 'b c'"), "password\t=[hidden] password= [hidden]");
}

TEST(MaskSecrets, a_private_key_is_hidden_even_without_its_end) {
  EXPECT_EQ(
      mask_secrets("-----BEGIN EC PRIVATE KEY----- a -----END EC PRIVATE KEY----- is -----BEGIN PRIVATE KEY-----b"),
      "-----BEGIN EC PRIVATE KEY-----[hidden] is -----BEGIN PRIVATE KEY-----[hidden]");
}

TEST(MaskSecrets, other_text_stays) {
  for (const char* text : {"", "=", "password=", "[password=...]", "log.dirs=/secret CN=password", "password.file=/a"})
    EXPECT_EQ(mask_secrets(text), text);
}

}  // namespace mask_secrets_test
}  // namespace castellan::config
