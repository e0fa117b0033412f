// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/crash.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <stdexcept>
#include <thread>

#include "common/base/check.h"
#include "common/base/sanitized.h"

namespace castellan::crash_test {

using testing::KilledBySignal;

[[gnu::noinline]] void write_to_protected_page() {
  *static_cast<volatile char*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) = 1;
}

[[gnu::noinline]] void fail_a_check() { CHECK(1 > 2); }

[[gnu::noinline]] void throw_an_exception() { throw std::runtime_error("not caught"); }

[[gnu::noinline]] int recurse(int depth) { return depth < 0 ? 0 : recurse(depth + 1) + 1; }

// Runs in the child process of a death test.
void crash_in_thread(void (*crash)()) {
  const rlimit none{};
  ::setrlimit(RLIMIT_CORE, &none);
  install_crash_handler("castellan 1.2.3");
  std::thread([crash] {
    begin_thread("a-very-long-thread-name");
    crash();
  }).join();
}

// Replaces standard error by a pipe, and returns the reading end.
int redirect_errors_to_pipe() {
  std::array<int, 2> ends{};
  CHECK(::pipe(ends.data()) == 0 && ::dup2(ends[1], STDERR_FILENO) == STDERR_FILENO);
  return ends[0];
}

void crash_with_full_pipe() {
  const std::string filling(static_cast<size_t>(::fcntl(redirect_errors_to_pipe(), F_GETPIPE_SZ)), 'x');
  CHECK(::write(STDERR_FILENO, filling.data(), filling.size()) > 0);
  write_to_protected_page();
}

void crash_with_closed_pipe() {
  ::signal(SIGPIPE, SIG_DFL);
  ::close(redirect_errors_to_pipe());
  write_to_protected_page();
}

void crash_without_descriptors() {
  const rlimit none{};
  ::setrlimit(RLIMIT_NOFILE, &none);
  write_to_protected_page();
}

class CrashDeathTest : public testing::Test {
  void SetUp() override {
    if (sanitized_part != 1) GTEST_SKIP() << "the sanitizer reports crashes";
  }
};

TEST_F(CrashDeathTest, a_fault_names_the_program_the_thread_and_the_functions) {
  EXPECT_EXIT(crash_in_thread(write_to_protected_page), KilledBySignal(SIGSEGV),
              "castellan 1.2.3: SIGSEGV at address 0x[0-9a-f]+ in thread a-very-long-thr\nStack trace:\n"
              "  #0 castellan\\+0x[0-9a-f]+ _ZN[^\n]*write_to_protected_page[^\n]*\n"
              "  #1 [^\n]*crash_in_thread.* libc.so.6\\+0x");
}

TEST_F(CrashDeathTest, a_signal_that_was_sent_ends_the_process) {
  EXPECT_EXIT(crash_in_thread([] { ::raise(SIGBUS); }), KilledBySignal(SIGBUS), "SIGBUS in thread .*crash_in_thread");
}

TEST_F(CrashDeathTest, a_failed_check_prints_one_trace_with_demangled_names) {
  EXPECT_EXIT(crash_in_thread(fail_a_check), KilledBySignal(SIGABRT),
              "CHECK failed[^\n]*\n[^\n]*aborted in thread[^\n]*\nStack trace:\n(  #[^\n]*\n)*"
              "  #[^\n]* castellan::crash_test::fail_a_check\\(\\)\n(  #[^\n]*\n)*$");
}

TEST_F(CrashDeathTest, an_uncaught_exception_shows_where_it_was_thrown) {
  EXPECT_EXIT(crash_in_thread(throw_an_exception), KilledBySignal(SIGABRT), "not caught.*SIGABRT.*throw_an_exception");
}

TEST_F(CrashDeathTest, a_stack_overflow_prints_the_innermost_frames) {
  EXPECT_EXIT(crash_in_thread([] { recurse(0); }), KilledBySignal(SIGSEGV), "  #63 [^\n]*recurse[^\n]*\n$");
}

TEST_F(CrashDeathTest, names_need_no_free_descriptor) {
  EXPECT_EXIT(crash_in_thread(crash_without_descriptors), KilledBySignal(SIGSEGV), "write_to_protected_page");
}

TEST_F(CrashDeathTest, a_blocked_standard_error_does_not_keep_the_process_alive) {
  EXPECT_EXIT(crash_in_thread(crash_with_full_pipe), KilledBySignal(SIGSEGV), "");
}

TEST_F(CrashDeathTest, a_closed_standard_error_does_not_change_the_signal) {
  EXPECT_EXIT(crash_in_thread(crash_with_closed_pipe), KilledBySignal(SIGSEGV), "");
}

TEST_F(CrashDeathTest, an_existing_handler_is_kept) {
  const auto crash_with_own_handler = [] {
    ::signal(SIGSEGV, [](int) { ::_exit(7); });
    crash_in_thread(write_to_protected_page);
  };
  EXPECT_EXIT(crash_with_own_handler(), testing::ExitedWithCode(7), "");
}

}  // namespace castellan::crash_test
