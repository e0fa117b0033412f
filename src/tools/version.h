// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#pragma once

#include "common/base/version.h"

namespace castellan::cli {

using castellan::kafka_version;
using castellan::program_version;

}  // namespace castellan::cli
