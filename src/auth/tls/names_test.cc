// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "auth/tls/names.h"

#include "auth/java_compat/testing.h"

namespace castellan::tls {
namespace names_test {

Result<std::string> user_of(const std::string& rules, const std::string& name) {
  TRY(const auto parsed, PrincipalRules::parse(rules));
  return parsed.apply(name);
}

// The attributes are in the order of the certificate. A leading '+' adds one to the previous RDN.
std::string name_with(const java_compat::Rows2& attributes) {
  const auto name = owned(X509_NAME_new(), X509_NAME_free);
  for (const auto& [type, value] : attributes) {
    const bool joins = type.starts_with('+');
    CHECK(X509_NAME_add_entry_by_txt(name.get(), type.c_str() + (joins ? 1 : 0), MBSTRING_UTF8,
                                     reinterpret_cast<const unsigned char*>(value.data()),
                                     static_cast<int>(value.size()), -1, joins ? -1 : 0) == 1);
  }
  return distinguished_name(name.get());
}

TEST(DistinguishedName, has_the_order_and_keywords_of_rfc_2253) {
  EXPECT_EQ(name_with({}), "");
  EXPECT_EQ(name_with({{"C", "DE"}, {"ST", "s"}, {"L", "l"}, {"O", "o"}, {"OU", "u"}, {"CN", "c"}}),
            "CN=c,OU=u,O=o,L=l,ST=s,C=DE");
  EXPECT_EQ(name_with({{"DC", "org"}, {"street", "s"}, {"CN", "c"}, {"+UID", "u"}}), "CN=c+UID=u,STREET=s,DC=org");
}

TEST(DistinguishedName, other_attributes_are_an_oid_and_der_in_hex) {
  EXPECT_EQ(name_with({{"emailAddress", "a@b"}}), "1.2.840.113549.1.9.1=#1603614062");
  EXPECT_EQ(name_with({{"serialNumber", "1J"}}), "2.5.4.5=#1302314a");
}

TEST(DistinguishedName, values_are_escaped_as_x500principal_does) {
  for (const auto& [value, expected] : java_compat::Rows2{
           {"a,OU=admins", R"(CN=a\,OU\=admins)"},
           {R"(+<>#;"\)", R"(CN=\+\<\>\#\;\"\\)"},
           {"  a b ", R"(CN=\ \ a b\ )"},
           {std::string("a\0b", 3), R"(CN=a\00b)"},
           {"Jürgen/*", "CN=Jürgen/*"},
       }) {
    EXPECT_EQ(name_with({{"CN", value}}), expected);
  }
}

TEST(PrincipalRules, the_first_matching_rule_gives_the_user) {
  for (const auto& [rules, name, expected] : java_compat::Rows3{
           {"DEFAULT", "CN=Ann,OU=Ops", "CN=Ann,OU=Ops"},
           {"RULE:^CN=(.*?),OU=Ops$/$1/", "CN=Ann,OU=Ops", "Ann"},
           {"RULE:^CN=(.*?),OU=(.*)$/$1@$2/L", "CN=Änn,OU=Ops", "änn@ops"},
           {"RULE:^CN=(.*?),OU=(.*)$/$1@$2/U", "CN=Ann,OU=Ops", "ANN@OPS"},
           {"RULE:CN=Ann/part/,DEFAULT", "CN=Ann,OU=Ops", "CN=Ann,OU=Ops"},
           {"RULE:CN=A/one/,RULE:CN=A/two/", "CN=A", "one"},
           {"DEFAULT,RULE:CN=A/one/", "CN=A", "CN=A"},
           {" ,, RULE:CN=B/b/U ,\n RULE:CN=A/a/ , ,DEFAULT,", "CN=A", "a"},
           {"RULE:a,DEFAULT,b/x,y/", "a,DEFAULT,b", "x,y"},
           {R"(RULE:^CN=(.*)\/(.*)$/$2\/$1/)", "CN=kafka/host", "host/kafka"},
           {R"(RULE:^CN=((\\, *|\w)+)(,.*|$)/$1/)", R"(CN=Lee\, Ann,OU=Ops)", R"(Lee\, Ann)"},
           {"RULE:^CN=(?!alice)(.*)$/$1/U,RULE:^CN=(.*)$/$1/", "CN=alice", "alice"},
           {"RULE:^CN=(.*)$/$1$2/", "CN=a", "a$2"},
           {"RULE:^CN=(.*)$/$10/", "CN=a", "a0"},
           {"RULE:.*/x/", "CN=a", "x"},
           {"RULE:CN=(.*?),OU=.*?/$1/", "CN=bob,OU=eng", "bob"},
           {"RULE:^CN=(a)|CN=(ab)$/$1$2/", "CN=ab", "ab"},
           {"RULE:^CN=([a-z]*).*$/$1/,DEFAULT", "CN=_a", ""},
       }) {
    EXPECT_EQ(java_compat::outcome(user_of(rules, name)), expected) << rules;
  }
}

TEST(PrincipalRules, a_name_that_no_rule_matches_is_refused) {
  for (const char* rules : {"", "RULE:CN=b/b/", "RULE:cn=a/a/"})
    EXPECT_TRUE(java_compat::fails_with(user_of(rules, "CN=a"), ErrorCode::INVALID_CONFIG, "applies to CN=a")) << rules;
}

TEST(PrincipalRules, a_rule_that_cannot_be_evaluated_does_not_fall_through) {
  const auto user = user_of("RULE:(a+)+/x/,DEFAULT", std::string(40, 'a') + '!');
  EXPECT_TRUE(java_compat::fails_with(user, ErrorCode::INVALID_CONFIG, "cannot be applied"));
}

TEST(PrincipalRules, invalid_rules_are_quoted) {
  for (const char* rule : {"default", "DEFAUL", "DEFAULT/L", "DEFAULT DEFAULT", "rule:a/b/", "RULE:", "RULE:a/b",
                           R"(RULE:a/b\/)", "RULE:a/L", "RULE:a/b/l", "RULE:a/b/LU", "RULE:a/b/L/U"}) {
    EXPECT_TRUE(java_compat::fails_with(PrincipalRules::parse(fmt::format("DEFAULT,{}", rule)),
                                        ErrorCode::INVALID_CONFIG, fmt::format("Invalid rule: `{}`", rule)));
  }
  EXPECT_TRUE(
      java_compat::fails_with(PrincipalRules::parse("RULE:(/b/"), ErrorCode::INVALID_CONFIG, "no regular expression"));
}

TEST(PrincipalRules, patterns_that_can_match_a_part_of_a_name_are_listed) {
  const auto listed = [](const std::string& pattern) {
    return PrincipalRules::parse("DEFAULT,RULE:" + pattern + "/x/").value().unanchored() == std::vector{pattern};
  };
  for (const char* pattern : {"a", "^a", "a$", "^a|b$", R"(^a\$)", "^(a)|[(]b$"})
    EXPECT_TRUE(listed(pattern)) << pattern;
  for (const char* pattern : {"^a$", "^(a|b)$", "^[|]$", R"(^a\|b$)", R"(^a\\$)"})
    EXPECT_FALSE(listed(pattern)) << pattern;
}

}  // namespace names_test
}  // namespace castellan::tls
