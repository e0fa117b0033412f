// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "tools/dev/temporary_folder.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <ostream>

#include "tools/exceptions.h"

namespace castellan::cli::dev {
namespace {

[[noreturn]] void remove_after_end_of(int pipe, const std::string& path, Environment& environment) {
  ::setsid();  // a signal to the whole process group must not end it
  ::close(STDIN_FILENO);
  ::close(STDOUT_FILENO);
  char unused = 0;
  while (::read(pipe, &unused, 1) < 0 && errno == EINTR) {
  }
  if (const auto removed = environment.files.remove_all(path); !removed)
    environment.err << "castellan dev: " << removed.error().message << "\n";
  ::_exit(0);
}

}  // namespace

Result<std::unique_ptr<TemporaryFolder>> TemporaryFolder::create(Environment& environment) {
  const char* variable = std::getenv("TMPDIR");
  const std::string parent = variable && *variable ? variable : "/tmp";
  std::string path = io::join(parent, "castellan-dev-XXXXXX");
  if (!::mkdtemp(path.data()))
    return mistake("cannot create a folder in {}: {}. Set TMPDIR, or give --data", parent, std::strerror(errno));

  int ends[2] = {-1, -1};
  const pid_t remover = ::pipe2(ends, O_CLOEXEC) == 0 ? ::fork() : -1;
  if (remover < 0) {
    const int error = errno;
    for (const int end : ends) ::close(end);
    ::rmdir(path.c_str());
    return mistake("cannot start a process: {}", std::strerror(error));
  }
  if (remover == 0) {
    ::close(ends[1]);
    remove_after_end_of(ends[0], path, environment);
  }
  ::close(ends[0]);
  std::unique_ptr<TemporaryFolder> folder(new TemporaryFolder);
  folder->path_ = std::move(path);
  folder->pipe_ = ends[1];
  folder->remover_ = remover;
  return folder;
}

TemporaryFolder::~TemporaryFolder() {
  ::close(pipe_);
  while (::waitpid(remover_, nullptr, 0) < 0 && errno == EINTR) {
  }
}

}  // namespace castellan::cli::dev
