// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Prints a stack trace to standard error when the process crashes. The process then ends by the original signal, so
// its exit status and its core dump are those of the crash. It ends after two seconds even if standard error blocks.
//
//   castellan 1.0.0 commit 0123456789ab: SIGSEGV at address 0x10 in thread reactor-0
//   Stack trace:
//     #0 castellan+0x5a1c2e _ZN9castellan3log3Log6appendEv
//     #1 libc.so.6+0x891f4
//
// Names are mangled after a signal, because demangling allocates memory and the heap may be locked or damaged.
// doc/operations/crashes.md shows how to get files and lines. A failure to print is ignored.

#pragma once

#include <string>
#include <string_view>

namespace castellan {

// Call it once, before other threads start. `program` begins each report. A sanitizer keeps its own handlers.
void install_crash_handler(std::string_view program);

// The first call of each thread. It sets the name that `top -H` and the report show, of which Linux keeps 15 bytes.
// It also gives the thread a signal stack, without which a stack overflow cannot be reported.
void begin_thread(const std::string& name);

// Prints the stack with demangled names, and aborts. Any thread, but not a signal handler.
[[noreturn]] void abort_with_stack_trace();

}  // namespace castellan
