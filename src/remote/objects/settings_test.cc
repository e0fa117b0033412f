// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/test_rig.h"

namespace castellan::objects::testing::settings_test {

using Values = std::map<std::string, std::string>;

struct ObjectSettings : ::testing::Test {
  Result<Settings> parse(const Values& values) { return parse_settings(values, files, warnings); }
  std::string error_of(const Values& values) {
    const auto parsed = parse(values);
    EXPECT_EQ(code_of(parsed), ErrorCode::INVALID_CONFIG);
    return parsed ? "" : parsed.error().message;
  }
  Values with_keys(BytesView public_key, BytesView private_key) {
    must(files.replace_file("/public.pem", public_key));
    must(files.replace_file("/private.pem", private_key));
    return {{"encryption.enabled", "true"},
            {"encryption.key.pair.id", "one"},
            {"encryption.key.pairs", "one"},
            {"encryption.key.pairs.one.public.key.file", "/public.pem"},
            {"encryption.key.pairs.one.private.key.file", "/private.pem"}};
  }

  io::MemoryFileSystem files;
  std::vector<std::string> warnings;
};

TEST_F(ObjectSettings, the_keys_of_the_plug_in_are_read) {
  const Settings settings = must(parse({{"key.prefix", "a/"},
                                        {"chunk.size", " 4096 "},
                                        {"compression.enabled", "TRUE"},
                                        {"custom.metadata.fields.include", "REMOTE_SIZE, OBJECT_KEY"},
                                        {"upload.rate.limit.bytes.per.second", "2000000"},
                                        {"fetch.chunk.cache.class", "any"},
                                        {"fetch.chunk.cache.path", "/c"},
                                        {"fetch.chunk.cache.size", "1000"},
                                        {"fetch.chunk.cache.prefetch.max.size", "500"},
                                        {"storage.root", "/bucket"}}));
  EXPECT_EQ(settings.key_prefix, "a/");
  EXPECT_EQ(settings.chunk_size, 4096u);
  EXPECT_TRUE(settings.compresses && settings.records_size && !settings.records_prefix && settings.records_key);
  EXPECT_EQ(settings.upload_bytes_per_second, 2000000u);
  EXPECT_EQ(settings.cache_directory, "/c");
  EXPECT_EQ(settings.cache_bytes, 1000u);
  EXPECT_EQ(settings.read_ahead_bytes, 500u);
  EXPECT_TRUE(warnings.empty());
}

TEST_F(ObjectSettings, the_cache_is_bounded_also_when_the_setting_asks_for_no_bound) {
  EXPECT_EQ(must(parse({{"fetch.chunk.cache.size", "-1"}})).cache_bytes, Settings().cache_bytes);
}

TEST_F(ObjectSettings, a_bad_value_is_named_with_its_key) {
  const Values bad = {{"chunk.size", "4MB"},
                      {"compression.enabled", "yes"},
                      {"compression.heuristic.enabled", "true"},
                      {"custom.metadata.fields.include", "SIZE"},
                      {"fetch.chunk.cache.size", "-2"},
                      {"segment.format", "iceberg"},
                      {"upload.rate.limit.bytes.per.second", "1000"}};
  for (const auto& [key, value] : bad)
    EXPECT_TRUE(error_of({{key, value}}).starts_with(fmt::format("rsm.config.{}={} is invalid: ", key, value))) << key;
}

TEST_F(ObjectSettings, an_unknown_key_gets_a_warning_without_its_value) {
  must(parse({{"encryption.enable", "secret"}}));
  EXPECT_EQ(warnings, std::vector<std::string>{"rsm.config.encryption.enable is not a known setting, and is ignored"});
}

TEST_F(ObjectSettings, a_request_to_mask_the_prefix_gets_a_warning) {
  must(parse({{"key.prefix.mask", "false"}}));
  must(parse({{"key.prefix.mask", "true"}}));
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_TRUE(warnings.front().contains("log lines show the prefix"));
}

TEST_F(ObjectSettings, key_pairs_are_kept_for_reading_while_encryption_is_off) {
  Values values = with_keys(pem_pair(1).public_key, pem_pair(1).private_key);
  EXPECT_EQ(must(parse(values)).active_key_pair, "one");
  values["encryption.enabled"] = "false";
  const Settings settings = must(parse(values));
  EXPECT_TRUE(!settings.active_key_pair && settings.key_pairs.contains("one") && warnings.empty());
  must(files.remove("/private.pem"));
  EXPECT_TRUE(must(parse(values)).key_pairs.empty());
  EXPECT_EQ(warnings.size(), 1u);
}

TEST_F(ObjectSettings, keys_that_could_not_decrypt_are_refused) {
  const PemPair& good = pem_pair(1);
  const PemPair& small = pem_pair(3, 1024);
  EXPECT_TRUE(error_of(with_keys(pem_pair(2).public_key, good.private_key)).contains("does not belong"));
  EXPECT_TRUE(error_of(with_keys(small.public_key, small.private_key)).contains("only 1024 bits"));
  EXPECT_TRUE(error_of(with_keys({}, good.private_key)).contains("no RSA public key"));
  EXPECT_TRUE(error_of(with_keys(good.public_key, good.public_key)).contains("no unencrypted RSA private key"));
  Values values = with_keys(good.public_key, good.private_key);
  values["encryption.key.pair.id"] = "two";
  EXPECT_TRUE(error_of(values).contains("encryption.key.pair.id=two"));
  values.erase("encryption.key.pairs.one.private.key.file");
  EXPECT_TRUE(error_of(values).contains("rsm.config.encryption.key.pairs.one.private.key.file is missing"));
}

}  // namespace castellan::objects::testing::settings_test
