// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// What every unit test includes; compiled once.

#pragma once

#include <gtest/gtest.h>

#include "common/base/precompiled.h"
