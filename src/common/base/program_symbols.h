// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The function names of the running program, from the symbol table of its ELF file. dladdr knows only exported names.
//
// The table stays mapped until the process ends. A lookup therefore works after an upgrade has replaced the file, and
// when the process has no free descriptor. A stripped or unreadable program has no names, which is not an error.
// Thread: any. After the first call of get(), all functions are safe in a signal handler.

#pragma once

#include <link.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace castellan {

class ProgramSymbols {
 public:
  static const ProgramSymbols& get();

  // Converts an address in memory to the address in the file, which addr2line takes. Empty outside the program.
  std::optional<uintptr_t> file_address(uintptr_t address) const;

  // The mangled name of the function that contains the address. Null if there is none.
  const char* function_at(uintptr_t file_address) const;

 private:
  ProgramSymbols();
  bool map_table(const char* path);
  bool find_table(std::string_view file);

  uintptr_t load_address_ = 0;
  std::span<const ElfW(Phdr)> segments_;
  std::span<const ElfW(Sym)> symbols_;
  std::span<const char> names_;
};

}  // namespace castellan
