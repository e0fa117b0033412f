// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What a certificate is called, and which user that is. Pure.

#pragma once

#include <optional>
#include <set>
#include <vector>

#include "auth/java_compat/pattern.h"
#include "auth/tls/openssl.h"
#include "common/base/time.h"

namespace castellan::tls {

// As Java's X500Principal.getName() spells it, since ACLs and super.users have it so: the last part first, and what
// RFC 2253 has no word for in numbers: "1.2.840.113549.1.9.1=#1603614062,CN=a,O=Castle\, Inc.".
std::string distinguished_name(const X509_NAME* name);
std::string subject_of(const X509* certificate);
// "DNS:broker.example", "IP Address:10.0.0.1".
std::set<std::string> alternative_names(const X509* certificate);
WallTime good_until(const X509* certificate);

// ssl.principal.mapping.rules: DEFAULT or RULE:pattern/replacement/[LU], with commas. The first that matches holds.
class PrincipalRules {
 public:
  static Result<PrincipalRules> parse(std::string_view text);
  // The user's name. An error when no rule matches.
  Result<std::string> apply(const std::string& name) const;
  // The patterns without ^ and $ around them. Apache Kafka 4.4 searches the name again, so it can give another user.
  const std::vector<std::string>& unanchored() const { return unanchored_; }

 private:
  struct Rule {
    std::optional<java_compat::Pattern> pattern;  // none: DEFAULT
    std::string replacement;
    char letter_case = 0;
  };
  std::vector<Rule> rules_;
  std::vector<std::string> unanchored_;
};

}  // namespace castellan::tls
