// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <sys/time.h>
#include <unistd.h>
#include <csignal>

#include "common/base/control_characters.h"
#include "tools/records/output.h"
#include "tools/terminal.h"

namespace castellan::cli::records {

namespace {

constexpr int write_timeout_ms = 100;

void set_alarm(int64_t every_ms) {
  const timeval time{.tv_sec = 0, .tv_usec = every_ms * 1000};
  const itimerval timer{time, time};
  ::setitimer(ITIMER_REAL, &timer, nullptr);
}

}  // namespace

Output::Output(client::records::Subscriber& consumer, bool escapes) : consumer_(consumer), escapes_(escapes) {
  struct sigaction action{};
  action.sa_handler = [](int) {};
  ::sigaction(SIGALRM, &action, nullptr);
}

bool Output::flush() {
  constexpr int turns_after_interruption = 10;
  if (escapes_) text_ = escape_control_characters(text_, "\n\t");
  std::string_view rest = text_;
  for (int turns = 0; !rest.empty() && turns < turns_after_interruption; turns += interrupted() ? 1 : 0) {
    set_alarm(write_timeout_ms);
    const ssize_t written = ::write(STDOUT_FILENO, rest.data(), rest.size());
    const int error = written < 0 ? errno : 0;
    set_alarm(0);
    if (error == EAGAIN) {
      pollfd out{.fd = STDOUT_FILENO, .events = POLLOUT};
      ::poll(&out, 1, write_timeout_ms);
    } else if (error != 0 && error != EINTR) {
      break;
    }
    rest.remove_prefix(std::max<ssize_t>(written, 0));
    if (!rest.empty()) consumer_.keep_alive();
  }
  text_.clear();
  return rest.empty();
}

}  // namespace castellan::cli::records
