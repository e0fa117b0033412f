// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// The writer thread of a simulated log directory (system/io/change_runner.h). It carries out a change when a caller
// waits for it. If the directory hangs, the changes are deferred, and are carried out one by one when the hang ends.
//
// One thread cannot block. A caller that would wait without a deadline therefore ends the hang or the shortage.
//
// Owner: the ChangeQueue of a BrokerProcess. One thread.

#pragma once

#include "sim/cluster/data_disk.h"
#include "system/io/write_behind_files.h"

namespace castellan::sim::cluster {

class DiskWriter final : public io::ChangeRunner {
 public:
  DiskWriter(Environment& environment, DataDisk& disk, const std::string& directory)
      : environment_(environment), disk_(disk), faults_(disk.faults(directory)) {}

  MonotonicTime now() const override { return environment_.schedule.now(); }
  bool start(Lock& lock, const RunNext& run_next) override;
  void wake(Lock& /*lock*/) override {}
  void wait(Lock& lock, MonotonicTime deadline, const std::function<bool()>& is_done) override;
  void notify() override {}
  // The deferred changes end with the process.
  void stop(Lock& /*lock*/) override { *is_alive_ = false; }

 private:
  Progress run_one(Lock& lock);
  void catch_up_after(Duration delay);

  Environment& environment_;
  DataDisk& disk_;
  DataDisk::Faults& faults_;
  std::mutex* mutex_ = nullptr;
  RunNext run_next_;
  std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
};

// Each directory gets a DiskWriter.
io::WriteBehindFiles::Options write_behind_options(Environment& environment, DataDisk& disk,
                                                   std::vector<std::string> directories);

}  // namespace castellan::sim::cluster
