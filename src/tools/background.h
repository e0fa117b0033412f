// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// kafka-server-start.sh -daemon: the node goes on without the terminal that started it.

#pragma once

#include <string>

#include "common/base/result.h"

namespace castellan::cli {

// $LOG_DIR/kafkaServer.out, or logs/kafkaServer.out beside the folder of this program, as Kafka's script has it.
std::string background_output();

// From here on this is a process of its own, in a session of its own, and writes to that file, which begins anew; the one that was
// started ends with exit code 0. To be called before there are threads. The error says why it could not be; nothing has changed then.
Result<void> go_to_background(const std::string& output);

}  // namespace castellan::cli
