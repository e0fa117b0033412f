// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// How long does a question to 100,000 ACLs take, and a change of one? Prints JSON for acls.py.

#include "metadata/authorizer/acl_index.h"

#include <ctime>

#include "common/base/prng.h"

using namespace castellan;
using namespace castellan::security;

template <class Work>
static double nanoseconds_each(size_t times, const Work& work) {
  const auto begun = std::clock();
  for (size_t i = 0; i < times; ++i) work(i);
  return 1e9 * static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC / static_cast<double>(times);
}

int main() {
  Prng prng(1);
  Acls acls;
  std::vector<image::AclEntry> questions;  // about each ACL in turn, all over the index
  for (int i = 0; i < 100'000; ++i) {
    const auto pattern = i % 5 == 0 ? AclPattern::PREFIXED : AclPattern::LITERAL;
    questions.push_back({.resource_type = static_cast<int8_t>(AclResourceType::TOPIC),
                         .resource_name = fmt::format("team-{}.events-{}", prng.below(200), i),
                         .pattern_type = static_cast<int8_t>(pattern),
                         .principal = fmt::format("User:service-{}", prng.below(2000)),
                         .host = i % 20 == 0 ? "10.0.0.0/8" : "*",
                         .operation = static_cast<int8_t>(AclOperation::READ),
                         .permission_type = static_cast<int8_t>(AclPermission::ALLOW)});
    image::AclEntry acl = questions.back();
    if (i % 1000 == 0) acl.principal = "User:*";
    acls.set(prng.uuid(), std::move(acl));
  }
  AclIndex index;
  const double build = nanoseconds_each(1, [&](size_t) { index = index.with(acls); });
  const auto ask_among = [&](size_t count) {
    return nanoseconds_each(1'000'000, [&](size_t i) {
      const auto& asked = questions[i % count];
      CHECK(index.find(asked.principal, "10.0.0.7", Resource::topic(asked.resource_name)) != 0);
    });
  };
  const double some = ask_among(1000), all = ask_among(questions.size());
  const double change = nanoseconds_each(1000, [&](size_t i) {
    questions[i].resource_name += "-new";
    acls.set(prng.uuid(), questions[i]);
    index = index.with(acls);
  });
  fmt::print(R"({{"build_ns": {}, "some_ns": {}, "all_ns": {}, "change_ns": {}}})", build, some, all, change);
}
