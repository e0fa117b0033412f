// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include <ostream>

#include "common/config/mask_secrets.h"
#include "tools/records/date_format.h"
#include "tools/records/running.h"

namespace castellan::cli::records {

int run_tool(const Parsed& parsed, Environment& environment, Result<void> (*work)(const Parsed&, Environment&)) {
  const Result<void> done = work(parsed, environment);
  if (const std::string text = done ? "" : describe(done.error(), environment); !text.empty())
    environment.err << text + "\n";
  if (interrupted()) return interrupted_exit_code();
  return done ? 0 : 1;
}

Surroundings surroundings_of(Environment& environment) {
  catch_interrupts();
  return {[&environment](std::string_view text) { log_line(environment, "WARN", text); }, interrupted,
          environment.entropy.next()};
}

void say(Environment& environment, std::string_view line) { environment.out << line << '\n' << std::flush; }

bool must_stop(const Environment& environment) { return interrupted() || !environment.out; }

void log_line(Environment& environment, std::string_view level, std::string_view text) {
  clear_progress();
  environment.err << fmt::format("[{}] {} {}\n", log_time(wall_now()), level, text);
}

std::string message_of(const Error& error) {
  return error.message.empty() && error.code != ErrorCode::NONE ? std::string(client::usual_text(error.code))
                                                                : error.message;
}

std::string describe(const Error& error, const Environment& environment) {
  if (error.code == ErrorCode::INVALID_CONFIG && !environment.reporter->is_native())
    return "org.apache.kafka.common.config.ConfigException: " + config::mask_secrets(error.message);
  return exception_text({error.code, message_of(error), error.cause}, *environment.reporter);
}

}  // namespace castellan::cli::records
