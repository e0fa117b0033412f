// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Gives the pages of code and constants that only the start needed back to the system.
//
// A controller has about a megabyte of its own data, but ten of program and libraries were mapped while it parsed its configuration,
// loaded and elected: the kernel maps 64 KiB around each fault and takes nothing back while there is memory. They are pages of
// files, kept in the page cache: what is needed again is mapped again without a read, a microsecond for 64 KiB.
//
// Only segments that the linker never made writable are given back: relocated pages exist nowhere else.
// Thread: any, while others run.

#pragma once

#include <cstddef>

namespace castellan::node {

// How many bytes of mappings were given back; not all of them were resident.
size_t give_back_start_up_code();

}  // namespace castellan::node
