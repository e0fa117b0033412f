// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "replica/state/folder_state.h"

#include <algorithm>
#include <array>

namespace castellan::partition {

namespace {

struct FolderTransition {
  FolderState from;
  FolderEvent event;
  FolderState to;
};

constexpr auto folder_transitions = [] {
  using enum FolderState;
  using enum FolderEvent;
  return std::to_array<FolderTransition>({
      {absent, created, whole},
      {absent, created_again, records_lost},
      {lost, created_again, records_lost},

      {whole, loss_found, records_lost},
      {whole, elected_without_proof, archive_unchecked},
      {whole, in_sync, whole},
      {whole, copy_closed, incomplete_copy},

      {records_lost, loss_found, records_lost},
      {records_lost, elected_without_proof, records_lost},
      {records_lost, in_sync, whole},

      {archive_unchecked, loss_found, records_lost},
      {archive_unchecked, elected_without_proof, archive_unchecked},
      {archive_unchecked, in_sync, whole},

      {incomplete_copy, original_found, absent},
      {incomplete_copy, original_missing, records_lost},

      {stray, adopted, records_lost},
  });
}();

}  // namespace

std::optional<FolderState> next(FolderState state, FolderEvent event) {
  const auto* const row = std::ranges::find_if(
      folder_transitions, [&](const FolderTransition& each) { return each.from == state && each.event == event; });
  return row == folder_transitions.end() ? std::nullopt : std::optional(row->to);
}

bool has_live_folder(FolderState state) {
  return state != FolderState::absent && state != FolderState::lost && state != FolderState::stray;
}

bool may_lack_records(FolderState state) {
  return state != FolderState::whole && state != FolderState::archive_unchecked;
}

}  // namespace castellan::partition
