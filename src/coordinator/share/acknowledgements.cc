// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/acknowledgements.h"

namespace castellan::share {

Result<void> add_acknowledgements(int64_t first_offset, int64_t last_offset, std::span<const int8_t> types, bool renews,
                                  std::vector<Acknowledgement>& to) {
  constexpr auto invalid = ErrorCode::INVALID_REQUEST;
  if (first_offset > last_offset || first_offset < (to.empty() ? -1 : to.back().last_offset))
    return fail(invalid, "The acknowledged offsets {} to {} are not in rising order.", first_offset, last_offset);
  if (types.empty() || (types.size() > 1 && last_offset - std::ssize(types) + 1 != first_offset)) {
    return fail(invalid, "Offsets {} to {} have {} acknowledge types; give one for all, or one for each.", first_offset,
                last_offset, types.size());
  }
  for (size_t i = 0; i < types.size(); ++i) {
    const auto type = static_cast<AcknowledgeType>(types[i]);
    if (type < AcknowledgeType::gap || type > (renews ? AcknowledgeType::renew : AcknowledgeType::reject))
      return fail(invalid, "The acknowledge type is {}; there are 0 to 3, and with IsRenewAck 4.", types[i]);
    if (i > 0 && to.back().type == type) continue;
    const int64_t offset = first_offset + static_cast<int64_t>(i);
    if (i > 0) to.back().last_offset = offset - 1;
    to.push_back({offset, last_offset, type});
  }
  return {};
}

}  // namespace castellan::share
