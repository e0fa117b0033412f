// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/process_title.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <fstream>
#include <iterator>

#include "common/base/parse_number.h"
#include "common/base/result.h"
#include "common/base/words.h"

namespace castellan::cli {
namespace {

constexpr std::string_view title_start = "[kafka-server-start.sh kafka.Kafka ";

std::string read_proc_file(const char* path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

}  // namespace

// PR_SET_MM_MAP needs no privilege, and unlike another exec it costs no start time. It sets all of the addresses that
// the kernel keeps for a process, so the others are passed back unchanged.
void add_process_title(const std::string& properties_file) {
  static std::string& line = *new std::string;  // the kernel reads it until the process has ended
  line = read_proc_file("/proc/self/cmdline");
  const std::string status = read_proc_file("/proc/self/stat");
  if (line.empty() || !status.contains(')')) return;
  line += fmt::format("{}{} ]", title_start, properties_file) + '\0';
  // Numbered as in proc(5). The second field is the program's name, which may have spaces.
  const auto fields = words::split(std::string_view(status).substr(status.rfind(')')), ' ');
  if (fields.size() < 50) return;
  const auto field = [&](size_t number) { return parse_number<uint64_t>(fields[number - 2]).value_or(0); };
  prctl_mm_map map{.start_code = field(26),
                   .end_code = field(27),
                   .start_data = field(45),
                   .end_data = field(46),
                   .start_brk = field(47),
                   .brk = reinterpret_cast<uintptr_t>(::sbrk(0)),
                   .start_stack = field(28),
                   .arg_start = reinterpret_cast<uintptr_t>(line.data()),
                   .arg_end = reinterpret_cast<uintptr_t>(line.data()) + line.size(),
                   .env_start = field(50),
                   .env_end = field(51),
                   .exe_fd = UINT32_MAX};
  ::prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof map, 0);
}

bool is_process_title(std::string_view word) { return word.starts_with(title_start); }

std::string file_in_process_title(std::string_view title) {
  words::skip(title, title_start);
  return std::string(title.substr(0, title.rfind(" ]")));
}

}  // namespace castellan::cli
