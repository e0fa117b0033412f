// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/background.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace castellan::cli {

std::string background_output() {
  const char* folder = std::getenv("LOG_DIR");
  std::error_code ignored;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", ignored);
  return ((folder && *folder ? std::filesystem::path(folder) : program.parent_path().parent_path() / "logs") / "kafkaServer.out").string();
}

Result<void> go_to_background(const std::string& output) {
  const auto refused = [&](int reason) { return fail(ErrorCode::KAFKA_STORAGE_ERROR, "cannot write to {}: {}", output, std::strerror(reason)); };
  std::error_code made;
  std::filesystem::create_directories(std::filesystem::path(output).parent_path(), made);
  const int to = ::open(output.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
  if (to < 0) return refused(made ? made.value() : errno);
  const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (nothing < 0) return refused(errno);
  const pid_t child = ::fork();
  if (child < 0) return fail(ErrorCode::UNKNOWN_SERVER_ERROR, "cannot start another process: {}", std::strerror(errno));
  if (child > 0) ::_exit(0);
  ::setsid();
  ::dup2(nothing, STDIN_FILENO);
  ::dup2(to, STDOUT_FILENO);
  ::dup2(to, STDERR_FILENO);
  return {};
}

}  // namespace castellan::cli
