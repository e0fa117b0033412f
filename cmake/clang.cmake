# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# The toolchain of the fuzz preset. `scripts/setup fuzz` installs one of these compilers.
find_program(CMAKE_CXX_COMPILER NAMES clang++-19 clang++ REQUIRED)
