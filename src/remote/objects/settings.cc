// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "remote/objects/settings.h"

#include "common/base/parse_number.h"
#include "common/base/trimmed.h"
#include "common/base/words.h"
#include "remote/objects/format/encryption.h"

namespace castellan::objects {
namespace {

// The plug-in has keys that begin like this. They have no effect here, or are read elsewhere.
constexpr std::string_view other_keys[] = {"storage.",
                                           "metrics.",
                                           "iceberg.",
                                           "structure.provider.",
                                           "fetch.manifest.cache.",
                                           "fetch.indexes.cache.",
                                           "fetch.chunk.cache.",
                                           "encryption.key.pair"};

// It remembers which keys were asked for, and the first error.
class Properties {
 public:
  explicit Properties(std::map<std::string, std::string> values) : unread_(std::move(values)) {}

  std::optional<std::string> text(const std::string& key) {
    const auto node = unread_.extract(key);
    return node ? std::optional<std::string>(trimmed(node.mapped())) : std::nullopt;
  }
  bool flag(const std::string& key) {
    const std::string value = text(key).value_or("false");
    const std::string lower = words::lower_case(value);
    if (lower != "true" && lower != "false") refuse(key, value, "use true or false");
    return lower == "true";
  }
  std::optional<int64_t> number(const std::string& key, int64_t least, int64_t most) {
    const auto value = text(key);
    if (!value) return std::nullopt;
    const auto number = parse_number<int64_t>(*value);
    if (number && *number >= least && *number <= most) return number;
    refuse(key, *value, fmt::format("use a number from {} to {}", least, most));
    return std::nullopt;
  }
  std::vector<std::string> list(const std::string& key) {
    const std::string value = text(key).value_or("");
    std::vector<std::string> items;
    for (const std::string_view item : words::split(value, ',')) {
      if (!trimmed(item).empty()) items.emplace_back(trimmed(item));
    }
    return items;
  }
  void refuse(std::string_view key, std::string_view value, std::string_view remedy) {
    if (outcome_) outcome_ = fail(ErrorCode::INVALID_CONFIG, "rsm.config.{}={} is invalid: {}", key, value, remedy);
  }

  const Result<void>& outcome() const { return outcome_; }
  const std::map<std::string, std::string>& unread() const { return unread_; }

 private:
  std::map<std::string, std::string> unread_;
  Result<void> outcome_;
};

Result<KeyPair> read_key_pair(Properties& properties, const std::string& id, const io::FileSystem& files) {
  const auto read = [&](std::string_view half) -> Result<Bytes> {
    const std::string key = fmt::format("encryption.key.pairs.{}.{}.key.file", id, half);
    const auto path = properties.text(key);
    if (!path) return fail(ErrorCode::INVALID_CONFIG, "rsm.config.{} is missing: name a PEM file", key);
    auto bytes = files.read_file(*path, 1 << 20);
    if (!bytes) return fail(ErrorCode::INVALID_CONFIG, "rsm.config.{}: {}", key, bytes.error().message);
    return bytes;
  };
  TRY(const Bytes public_key, read("public"));
  TRY(const Bytes private_key, read("private"));
  auto pair = KeyPair::parse(public_key, private_key);
  if (!pair) return fail(ErrorCode::INVALID_CONFIG, "rsm.config.encryption.key.pairs.{}: {}", id, pair.error().message);
  return pair;
}

// The key pairs are read also while encryption is off, because older segments may need them.
Result<void> read_encryption_settings(Properties& properties, const io::FileSystem& files, Settings& settings,
                                      std::vector<std::string>& warnings) {
  const bool is_enabled = properties.flag("encryption.enabled");
  for (const std::string& id : properties.list("encryption.key.pairs")) {
    if (settings.key_pairs.contains(id)) continue;
    auto pair = read_key_pair(properties, id, files);
    if (pair) settings.key_pairs[id] = std::make_shared<KeyPair>(std::move(*pair));
    else if (is_enabled) return unexpected(pair.error());
    else warnings.push_back(pair.error().message + "; segments that need this key pair cannot be read");
  }
  if (!is_enabled) return {};
  const std::string id = settings.active_key_pair.emplace(properties.text("encryption.key.pair.id").value_or(""));
  if (!settings.key_pairs.contains(id))
    properties.refuse("encryption.key.pair.id", id, "name one of rsm.config.encryption.key.pairs");
  if (id.contains(':')) properties.refuse("encryption.key.pair.id", id, "use an id without a colon");
  return {};
}

}  // namespace

Result<Settings> parse_settings(const std::map<std::string, std::string>& values, const io::FileSystem& files,
                                std::vector<std::string>& warnings) {
  Properties properties(values);
  Settings settings;
  if (const auto format = properties.text("segment.format"); format && words::lower_case(*format) != "kafka")
    properties.refuse("segment.format", *format, "only kafka is supported");
  settings.key_prefix = properties.text("key.prefix").value_or("");
  if (words::lower_case(properties.text("key.prefix.mask").value_or("")) == "true")
    warnings.emplace_back(
        "rsm.config.key.prefix.mask=true is ignored: log lines show the prefix. Keep no secret in it");
  settings.chunk_size = properties.number("chunk.size", 1, INT32_MAX / 2).value_or(settings.chunk_size);
  settings.compresses = properties.flag("compression.enabled");
  settings.skips_compressed_segments = properties.flag("compression.heuristic.enabled");
  if (settings.skips_compressed_segments && !settings.compresses)
    properties.refuse("compression.heuristic.enabled", "true", "it needs rsm.config.compression.enabled=true");
  TRY_VOID(read_encryption_settings(properties, files, settings, warnings));
  for (const std::string& field : properties.list("custom.metadata.fields.include")) {
    if (field == "REMOTE_SIZE") settings.records_size = true;
    else if (field == "OBJECT_PREFIX") settings.records_prefix = true;
    else if (field == "OBJECT_KEY") settings.records_key = true;
    else properties.refuse("custom.metadata.fields.include", field, "use REMOTE_SIZE, OBJECT_PREFIX or OBJECT_KEY");
  }
  settings.upload_bytes_per_second = properties.number("upload.rate.limit.bytes.per.second", 1 << 20, 1'000'000'000);

  settings.cache_directory = properties.text("fetch.chunk.cache.path").value_or("");
  // For the plug-in -1 means no bound. This cache always has one.
  if (const auto size = properties.number("fetch.chunk.cache.size", -1, INT64_MAX); size && *size >= 0)
    settings.cache_bytes = *size;
  if (const auto size = properties.number("fetch.chunk.cache.prefetch.max.size", 0, INT32_MAX))
    settings.read_ahead_bytes = *size;
  TRY_VOID(properties.outcome());

  for (const auto& [key, value] : properties.unread()) {
    const std::string_view name = key;
    if (std::ranges::none_of(other_keys, [&](std::string_view front) { return name.starts_with(front); }))
      warnings.push_back(fmt::format("rsm.config.{} is not a known setting, and is ignored", key));
  }
  return settings;
}

}  // namespace castellan::objects
