// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "server/node/start_up_code.h"

#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string_view>

namespace castellan::node {
namespace {

int give_back(dl_phdr_info* module, size_t, void* given) {
  // The kernel's own page in every process is not a file's.
  if (std::string_view(module->dlpi_name).starts_with("linux-vdso")) return 0;
  const auto page = static_cast<uintptr_t>(::sysconf(_SC_PAGESIZE));
  for (int i = 0; i < module->dlpi_phnum; ++i) {
    const auto& segment = module->dlpi_phdr[i];
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W)) continue;
    const uintptr_t start = (module->dlpi_addr + segment.p_vaddr + page - 1) / page * page;
    const uintptr_t end = (module->dlpi_addr + segment.p_vaddr + segment.p_memsz) / page * page;
    // Refused where pages are locked into memory: then they were meant to stay.
    if (start < end && ::madvise(reinterpret_cast<void*>(start), end - start, MADV_DONTNEED) == 0) *static_cast<size_t*>(given) += end - start;
  }
  return 0;
}

}  // namespace

size_t give_back_start_up_code() {
  size_t given = 0;
  ::dl_iterate_phdr(give_back, &given);
  return given;
}

}  // namespace castellan::node
