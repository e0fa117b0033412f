// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The settings below rsm.config. that decide how segments are stored and read. They have the names and the meanings of
// Aiven's tiered storage plug-in. Values.

#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "system/io/file.h"

namespace castellan::objects {

class KeyPair;
using KeyPairs = std::map<std::string, std::shared_ptr<const KeyPair>>;

struct Settings {
  std::string key_prefix;
  uint32_t chunk_size = 4 << 20;

  bool compresses = false;
  bool skips_compressed_segments = false;

  KeyPairs key_pairs;                          // by id; all of them decrypt
  std::optional<std::string> active_key_pair;  // New segments are encrypted with this one.

  bool records_size = false;  // These three are the fields of the custom metadata.
  bool records_prefix = false;
  bool records_key = false;

  std::optional<uint64_t> upload_bytes_per_second;

  std::string cache_directory;  // If it is empty, the reader's own applies.
  uint64_t cache_bytes = 512 << 20;
  uint64_t read_ahead_bytes = 64 << 20;
  // The node's share for reads. Downloads, idle streams, manifests and the cache's tables get a quarter each.
  uint64_t memory_bytes = UINT64_MAX;

  // A download asks for about this much at once, and one checksum covers it. No property changes it.
  uint32_t block_bytes = 2 << 20;
};

// `properties` are the keys below rsm.config., without that prefix. The keys below storage. are ignored.
// It reads the key files. Errors are INVALID_CONFIG, and name the whole key.
Result<Settings> parse_settings(const std::map<std::string, std::string>& properties, const io::FileSystem& files,
                                std::vector<std::string>& warnings);

}  // namespace castellan::objects
