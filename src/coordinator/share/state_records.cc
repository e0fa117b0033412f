// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "coordinator/share/state_records.h"

#include "coordinator/runtime/record_codec.h"
#include "protocol/wire/messages/share_snapshot_key.h"
#include "protocol/wire/messages/share_snapshot_value.h"
#include "protocol/wire/messages/share_update_key.h"
#include "protocol/wire/messages/share_update_value.h"

namespace castellan::share {

namespace {

template <class WireKey>
WireKey wire_key(const Key& key) {
  return {.group_id = key.group, .topic_id = key.topic.value, .partition = key.partition};
}

template <class WireKey>
Result<Key> key_of(BytesView bytes) {
  TRY(auto key, runtime::decode_key<WireKey>(bytes));
  return Key{std::move(key.group_id), TopicId{key.topic_id}, key.partition};
}

Result<void> replay_snapshot(const runtime::LoadedRecord& record, StoredStates& states) {
  TRY(const Key key, key_of<wire::ShareSnapshotKey>(record.key));
  if (!record.value) {
    states.erase(key);
    return {};
  }
  TRY(const auto value, runtime::decode_value<wire::ShareSnapshotValue>(*record.value));
  Stored& stored = states[key];
  copy_state(value, stored.state);
  stored.epoch = value.snapshot_epoch;
  stored.created = {value.create_timestamp};
  stored.written = {value.write_timestamp};
  stored.updates = 0;
  stored.leader_epoch_highest = std::max(stored.leader_epoch_highest, value.leader_epoch);
  stored.snapshot_offset = record.offset;
  return {};
}

// A pruned log may begin with updates whose snapshot is gone; a later snapshot or a tombstone follows them.
Result<void> replay_update(const runtime::LoadedRecord& record, StoredStates& states) {
  if (!record.value) return {};
  TRY(const Key key, key_of<wire::ShareUpdateKey>(record.key));
  TRY(const auto value, runtime::decode_value<wire::ShareUpdateValue>(*record.value));
  State update;
  copy_state(value, update);
  Stored& stored = states[key];
  State& state = stored.state;
  if (update.start_offset != -1) state.start_offset = update.start_offset;
  if (update.leader_epoch != -1) state.leader_epoch = update.leader_epoch;
  state.delivery_complete_count = update.delivery_complete_count;
  state.state_batches = combine(state.state_batches, update.state_batches, state.start_offset);
  stored.leader_epoch_highest = std::max(stored.leader_epoch_highest, update.leader_epoch);
  ++stored.updates;
  return {};
}

}  // namespace

runtime::Record snapshot_record(const Key& key, const Snapshot& snapshot) {
  wire::ShareSnapshotValue value;
  copy_state(snapshot.state, value);
  value.snapshot_epoch = snapshot.epoch;
  value.create_timestamp = snapshot.created.milliseconds;
  value.write_timestamp = snapshot.written.milliseconds;
  return runtime::record_of(wire_key<wire::ShareSnapshotKey>(key), value);
}

runtime::Record update_record(const Key& key, int32_t snapshot_epoch, const State& update) {
  wire::ShareUpdateValue value;
  copy_state(update, value);
  value.snapshot_epoch = snapshot_epoch;
  return runtime::record_of(wire_key<wire::ShareUpdateKey>(key), value);
}

runtime::Record tombstone_record(const Key& key) { return runtime::tombstone(wire_key<wire::ShareSnapshotKey>(key)); }

Result<void> replay(const runtime::LoadedRecord& record, StoredStates& states) {
  TRY(const int16_t type, runtime::prefix_of(record.key));
  if (type == wire::ShareSnapshotKey::info().key) return replay_snapshot(record, states);
  if (type == wire::ShareUpdateKey::info().key) return replay_update(record, states);
  return {};
}

}  // namespace castellan::share
