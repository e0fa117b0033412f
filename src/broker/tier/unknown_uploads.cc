// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/unknown_uploads.h"

#include "common/base/parse_number.h"
#include "remote/objects/format/keys.h"

namespace castellan::tier {

std::optional<int64_t> last_unknown_upload(std::span<const io::ObjectInfo> listing,
                                           const catalog::PartitionCatalog& known) {
  std::optional<int64_t> last;
  for (const io::ObjectInfo& object : listing) {
    std::string_view name = std::string_view(object.key).substr(object.key.rfind('/') + 1);
    if (object.is_unfinished || !name.ends_with(objects::manifest_suffix)) continue;
    name.remove_suffix(objects::manifest_suffix.size());
    const size_t dash = name.find('-');  // The name is "OFFSET-SEGMENTID".
    const auto start = parse_number<int64_t>(name.substr(0, dash));
    const auto id = Uuid::parse(name.substr(dash + 1));
    if (start && id && !known.find(*id)) last = std::max(last.value_or(0), *start);
  }
  return last;
}

}  // namespace castellan::tier
