# SPDX-License-Identifier: Apache-2.0
# Castellan authors
#
# The toolchain of the fuzz preset. `scripts/setup fuzz` installs one of these compilers.
find_program(CMAKE_CXX_COMPILER NAMES clang++-22 clang++ REQUIRED)

# clang would take the system's libstdc++, which can be too old.
execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE LIBGCC COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET LIBGCC PARENT_PATH GCC_FOLDER)
set(CMAKE_CXX_FLAGS_INIT "--gcc-install-dir=${GCC_FOLDER}")
