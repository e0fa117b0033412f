// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// `can-stop`: whether each partition and the quorum stay writable without some nodes.

#include "tools/balance/commands.h"
#include "tools/balance/safety.h"

namespace castellan::cli::balancer {

Result<void> can_stop(Session& session) {
  for (;;) {
    TRY(const Survey survey, survey_cluster(session));
    TRY(const Names reasons, objections_to_stop(session, survey));
    if (reasons.empty()) break;
    if (!session.parsed.has("timeout") || session.is_offline()) return refuse_for(reasons);
    if (session.is_progress_due()) session.show_progress("Waiting. " + reasons.front());
    TRY_VOID(session.pause(fmt::format("{}", fmt::join(reasons, "\n"))));
  }
  session.say(fmt::format("It is safe to stop {}.", ids_text(session.brokers)));
  return {};
}

}  // namespace castellan::cli::balancer
