// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/program_symbols.h"

#include <fcntl.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

namespace castellan {
namespace {

// Empty if the array is not completely in the file.
template <class T>
std::span<const T> elf_array(std::string_view file, size_t position, size_t count) {
  if (position > file.size() || count > (file.size() - position) / sizeof(T) || position % alignof(T) != 0) return {};
  return {reinterpret_cast<const T*>(file.data() + position), count};
}

}  // namespace

const ProgramSymbols& ProgramSymbols::get() {
  static const ProgramSymbols symbols;
  return symbols;
}

ProgramSymbols::ProgramSymbols() {
  const auto take_first = [](dl_phdr_info* module, size_t, void* self) {
    static_cast<ProgramSymbols*>(self)->load_address_ = module->dlpi_addr;
    static_cast<ProgramSymbols*>(self)->segments_ = {module->dlpi_phdr, module->dlpi_phnum};
    return 1;
  };
  ::dl_iterate_phdr(take_first, this);
  // The tarball starts the program through its own loader. /proc/self/exe is then that loader.
  // NOLINTNEXTLINE(performance-no-int-to-ptr): getauxval returns pointers as integers.
  if (!map_table("/proc/self/exe")) map_table(reinterpret_cast<const char*>(::getauxval(AT_EXECFN)));
}

bool ProgramSymbols::map_table(const char* path) {
  const int descriptor = path ? ::open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (descriptor < 0) return false;
  struct stat status{};
  const size_t size = ::fstat(descriptor, &status) == 0 ? static_cast<size_t>(status.st_size) : 0;
  void* mapping = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, descriptor, 0);
  ::close(descriptor);
  if (mapping == MAP_FAILED) return false;
  if (find_table({static_cast<const char*>(mapping), size})) return true;
  ::munmap(mapping, size);
  return false;
}

bool ProgramSymbols::find_table(std::string_view file) {
  const auto header = elf_array<ElfW(Ehdr)>(file, 0, 1);
  if (header.empty()) return false;
  const auto segments = elf_array<ElfW(Phdr)>(file, header[0].e_phoff, header[0].e_phnum);
  const bool is_this_program = std::ranges::equal(std::as_bytes(segments), std::as_bytes(segments_));
  if (!is_this_program) return false;

  const auto sections = elf_array<ElfW(Shdr)>(file, header[0].e_shoff, header[0].e_shnum);
  for (const auto& section : sections) {
    if (section.sh_type != SHT_SYMTAB || section.sh_link >= sections.size()) continue;
    symbols_ = elf_array<ElfW(Sym)>(file, section.sh_offset, section.sh_size / sizeof(ElfW(Sym)));
    names_ = elf_array<char>(file, sections[section.sh_link].sh_offset, sections[section.sh_link].sh_size);
    return true;
  }
  return false;
}

std::optional<uintptr_t> ProgramSymbols::file_address(uintptr_t address) const {
  const uintptr_t in_file = address - load_address_;
  for (const auto& segment : segments_) {
    if (segment.p_type == PT_LOAD && in_file - segment.p_vaddr < segment.p_memsz) return in_file;
  }
  return std::nullopt;
}

const char* ProgramSymbols::function_at(uintptr_t file_address) const {
  for (const auto& symbol : symbols_) {
    const bool contains = ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && file_address - symbol.st_value < symbol.st_size;
    if (contains && symbol.st_name < names_.size()) return &names_[symbol.st_name];
  }
  return nullptr;
}

}  // namespace castellan
