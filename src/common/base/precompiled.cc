// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The templates of which precompiled.h says that they are compiled elsewhere.

#include <fmt/format.h>

#if FMT_VERSION / 10000 == 9
template void fmt::detail::vformat_to(fmt::detail::buffer<char>&, fmt::string_view, fmt::format_args,
                                      fmt::detail::locale_ref);
#endif
