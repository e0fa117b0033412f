// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The person or script in front of a tool: the standard streams, Ctrl-C (SIGTERM and a terminal that is closed count as
// the same), and a line of progress. These are the process's: one thread sets them up.

#pragma once

#include <chrono>
#include <string_view>

namespace castellan::cli {

// Before anything is opened. No file or socket gets the number of a standard stream that is closed, and a reader that
// has had enough (head, grep -q) does not end the process in the middle of its work.
void guard_standard_streams();
// False when standard output was closed from the start, or is a pipe whose reader has gone.
bool output_is_wanted();

// From now on Ctrl-C ends the process at once, with "Interrupted. WHAT_STAYS" on standard error. Takes a literal.
void on_interrupt_say(const char* what_stays);

// From now on the first Ctrl-C only sets interrupted(), and lets a blocking call return with EINTR; a second one ends
// the process. For tools that have something to finish.
void catch_interrupts();
bool interrupted();           // any thread
int interrupted_exit_code();  // 128 and the signal, as of a JVM

// Before other output: takes away the line of whichever Progress has one.
void clear_progress();
// False for a terminal, and for a pipe: behind that may be a program that writes to the terminal.
bool output_goes_to_a_file();

// One line on standard error that is written over, if that is a terminal; otherwise nothing. Work of less than half a
// second shows none.
class Progress {
 public:
  Progress();
  ~Progress() { clear_progress(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  bool due() const;                  // whether show() would write now
  void show(std::string_view text);  // at most ten times a second

 private:
  bool terminal_;
  std::chrono::steady_clock::time_point next_;
};

}  // namespace castellan::cli
