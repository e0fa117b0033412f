// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "common/base/crash.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <fmt/format.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstdlib>

#include "common/base/program_symbols.h"

namespace castellan {
namespace {

constexpr unsigned report_timeout_seconds = 2;
constexpr int max_frames = 64;
constexpr std::array<std::pair<int, std::string_view>, 6> fatal_signals{{{SIGSEGV, "SIGSEGV"},
                                                                         {SIGBUS, "SIGBUS"},
                                                                         {SIGILL, "SIGILL"},
                                                                         {SIGFPE, "SIGFPE"},
                                                                         {SIGTRAP, "SIGTRAP"},
                                                                         {SIGABRT, "SIGABRT"}}};

std::array<char, 128> program_text{"castellan"};  // A string could be destroyed before a crash during exit.
std::atomic<bool> handles_stack_overflow{false};
std::atomic<int> reported_signal{0};

// Allocates nothing, and cuts a long line.
template <class... Args>
void print_report_line(fmt::format_string<Args...> format, Args&&... args) {
  std::array<char, 512> line;
  char* end = fmt::format_to_n(line.data(), line.size() - 1, format, std::forward<Args>(args)...).out;
  *end++ = '\n';
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, line.data(), static_cast<size_t>(end - line.data()));
}

struct StackFrame {
  std::string_view module = "unknown";
  uintptr_t offset = 0;
  const char* function = nullptr;
};

StackFrame describe_frame(uintptr_t address) {
  const ProgramSymbols& program = ProgramSymbols::get();
  if (const auto offset = program.file_address(address)) return {"castellan", *offset, program.function_at(*offset)};
  Dl_info library{};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the unwinder returns addresses as integers.
  if (!::dladdr(reinterpret_cast<void*>(address), &library) || !library.dli_fname) return {.offset = address};
  const std::string_view path = library.dli_fname;
  return {path.substr(path.rfind('/') + 1), address - reinterpret_cast<uintptr_t>(library.dli_fbase),
          library.dli_sname};
}

struct StackWalk {
  bool in_signal_handler = false;
  int printed = 0;
};

// Each frame is printed at once, because a damaged stack can end the walk with another fault.
_Unwind_Reason_Code print_frame(_Unwind_Context* context, void* state) {
  StackWalk& walk = *static_cast<StackWalk*>(state);
  int was_interrupted = 0;
  const uintptr_t address = _Unwind_GetIPInfo(context, &was_interrupted);
  const bool belongs_to_handler = walk.in_signal_handler && walk.printed == 0 && !was_interrupted;
  if (belongs_to_handler || (address == 0 && !was_interrupted)) return _URC_NO_REASON;

  // A return address is after its call, which may be in the next line or the next function.
  const StackFrame frame = describe_frame(was_interrupted ? address : address - 1);
  const char* name = frame.function ? frame.function : "";
  char* demangled = walk.in_signal_handler ? nullptr : abi::__cxa_demangle(name, nullptr, nullptr, nullptr);
  print_report_line("  #{} {}+{:#x} {}", walk.printed, frame.module, frame.offset, demangled ? demangled : name);
  if (demangled) std::free(demangled);
  return ++walk.printed < max_frames ? _URC_NO_REASON : _URC_END_OF_STACK;
}

void print_report(std::string_view reason, StackWalk walk) {
  std::array<char, 16> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  print_report_line("{}: {} in thread {}", program_text.data(), reason, thread.data());
  print_report_line("Stack trace:");
  _Unwind_Backtrace(print_frame, &walk);
}

void mask_signal(int how, int number) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, number);
  ::pthread_sigmask(how, &signals, nullptr);
}

void on_report_timeout(int) {
  const int number = reported_signal;
  ::signal(number, SIG_DFL);
  mask_signal(SIG_UNBLOCK, number);
  ::raise(number);
  ::_exit(128 + number);  // The first process of a container ignores the signal.
}

// Only the first thread that crashes returns. The others wait for the end of the process.
void begin_report(int number) {
  if (int none = 0; !reported_signal.compare_exchange_strong(none, number)) {
    for (;;) ::pause();
  }
  mask_signal(SIG_BLOCK, SIGPIPE);
  mask_signal(SIG_UNBLOCK, SIGALRM);
  ::signal(SIGALRM, on_report_timeout);
  ::alarm(report_timeout_seconds);
}

void on_fatal_signal(int number, siginfo_t* details, void*) {
  begin_report(number);
  const std::string_view name = std::ranges::find(fatal_signals, number, [](auto& row) { return row.first; })->second;
  std::array<char, 64> reason{};
  const bool is_fault = details->si_code > 0;  // Otherwise a process has sent it.
  if (is_fault) fmt::format_to_n(reason.data(), reason.size() - 1, "{} at address {}", name, details->si_addr);
  print_report(is_fault ? std::string_view(reason.data()) : name, {.in_signal_handler = true});
  // The signal is blocked until this handler returns, so a core dump has the registers of the crash.
  ::signal(number, SIG_DFL);
  ::raise(number);
}

// Its pages take no memory until a signal arrives.
class SignalStack {
 public:
  SignalStack() : memory_(::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)) {
    const stack_t stack{.ss_sp = memory_, .ss_size = bytes};
    if (memory_ != MAP_FAILED) ::sigaltstack(&stack, nullptr);
  }
  ~SignalStack() {
    const stack_t none{.ss_flags = SS_DISABLE};
    if (memory_ != MAP_FAILED && ::sigaltstack(&none, nullptr) == 0) ::munmap(memory_, bytes);
  }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  static constexpr size_t bytes = 128 * 1024;
  void* memory_;
};

void use_signal_stack() {
  if (!handles_stack_overflow) return;
  thread_local const SignalStack stack;
}

}  // namespace

void install_crash_handler(std::string_view program) {
  program_text = {};
  program.copy(program_text.data(), program_text.size() - 1);
  ProgramSymbols::get();
  for (const auto& [number, name] : fatal_signals) {
    struct sigaction action{};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    if (::sigaction(number, &action, nullptr) == 0 && number == SIGSEGV) handles_stack_overflow = true;
  }
  use_signal_stack();
}

void begin_thread(const std::string& name) {
  ::prctl(PR_SET_NAME, name.c_str());
  use_signal_stack();
}

void abort_with_stack_trace() {
  begin_report(SIGABRT);
  print_report("aborted", {});
  ::signal(SIGABRT, SIG_DFL);
  std::abort();
}

}  // namespace castellan
