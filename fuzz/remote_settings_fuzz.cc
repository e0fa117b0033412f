// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// A properties file as the settings below rsm.config. The same bytes are also the key file /key.

#include "common/base/check.h"
#include "common/config/properties.h"
#include "remote/objects/settings.h"
#include "system/io/memory/memory_file_system.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace castellan;
  const auto given = config::parse_properties(as_text({data, size}), "input");
  if (!given) return 0;
  io::MemoryFileSystem files;
  CHECK(files.replace_file("/key", {data, size}));
  std::vector<std::string> warnings;
  const auto settings = objects::parse_settings({given->begin(), given->end()}, files, warnings);
  if (!settings) return 0;
  CHECK(settings->chunk_size > 0);
  CHECK(!settings->active_key_pair || settings->key_pairs.contains(*settings->active_key_pair));
  return 0;
}
