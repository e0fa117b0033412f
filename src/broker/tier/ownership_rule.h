// SPDX-License-Identifier: Apache-2.0
// Castellan authors

// Decides whether this cluster may change the bucket (doc/internals/protocols/bucket-ownership.md). Pure.
//
// A check begins with the evidence that the broker has at hand. While the rule returns a Question, the broker adds
// the result to the evidence, and calls the rule again. No question is returned twice for the same evidence.

#pragma once

#include <cstdint>
#include <variant>

namespace castellan::tier::ownership {

enum class Standing : uint8_t {
  unknown,    // No check has succeeded yet.
  owner,      // Only this one allows changes.
  misplaced,  // The store has no current owner object, and its segments are not those of the catalog.
  restored,   // The cluster was restored from the bucket, and has not taken it over.
  replaced,   // Another cluster has taken over, or has continued this cluster's metadata log.
};

// The result of a request. `failed` includes timeouts and damaged objects.
enum class Lookup : uint8_t { unasked, present, absent, denied, failed };
// Whose metadata log has the position of an owner object.
enum class Position : uint8_t {
  unasked,
  own,
  foreign,
  unknown,  // Neither this broker's log nor the catalog can tell.
  undecided,
};
enum class CatalogState : uint8_t { unasked, loading, no_tiered_topic, no_segment, has_segments };
// What this broker's leaders of tiered partitions show. The first state that applies counts.
enum class Leaders : uint8_t {
  unasked,
  offloaded,    // One has records only in the remote tier.
  lost,         // One has lost its records.
  whole,        // One has its whole log, and is no newer than the other tiered partitions may be.
  first_epoch,  // Those with whole logs may have been created after the others have lost their disks.
  none,
};

struct Evidence {
  Standing standing = Standing::unknown;
  bool is_restored = false;       // The restore tool has made the owner id.
  bool is_first_catalog = false;  // This process has seen the catalog's first creation, so nothing is uploaded.
  bool has_claimed = false;       // This check has written the owner object.

  Lookup own_object = Lookup::unasked;
  Lookup described_object = Lookup::unasked;       // that of the owner in a topic's description
  Lookup earlier_prefix_object = Lookup::unasked;  // under the prefix of the newest segment

  // These describe the one of the three objects that is present.
  bool names_successor = false;
  bool is_other_cluster = false;  // It has another cluster id.
  bool is_other_restore = false;  // The restore tool has made its owner id, which is not this cluster's.
  bool checks_take_over = false;  // See objects::Owner.
  bool is_recent = false;         // It cannot remain from an earlier bucket or prefix.
  bool may_have_writer = false;   // This broker has crashed, and it was renewed a moment ago, but not since then.
  Lookup take_over = Lookup::unasked;
  Position position = Position::unasked;

  // With an own object, these two concern only the segments that were uploaded long after it was written.
  CatalogState catalog = CatalogState::unasked;
  Lookup segments = Lookup::unasked;      // any of the catalog's newest ones
  Lookup later_upload = Lookup::unasked;  // one that follows them, and that the catalog lacks
  Leaders leaders = Leaders::unasked;
  Lookup leader_objects = Lookup::unasked;  // any object of the offloaded or lost leaders
};

// Each names the field of Evidence that it asks for.
enum class Question : uint8_t {
  own_object,
  described_object,
  earlier_prefix_object,
  take_over,
  position,
  catalog,
  segments,
  later_upload,
  leaders,
  leader_objects,
};

// The cluster is the owner.
struct Accept {};
// The same, unless this is a copy whose original still runs. The broker removes and renews nothing until it knows.
struct Observe {};
// The owner's object is gone. The standing becomes unknown, and the check continues.
struct Suspend {};
// The broker writes the owner object, and begins again with `has_claimed`. The value names the proof.
enum class Claim : uint8_t { earlier_object, own_segments, leader_objects, nothing_uploaded };
// The cluster only reads.
enum class Refuse : uint8_t { restored, taken_over, from_backup, wrong_store, continued };
// The standing stays as it is, and no object is removed.
enum class Wait : uint8_t { store, denied, catalog, position, older_leader, any_leader };

using Step = std::variant<Question, Accept, Observe, Suspend, Claim, Refuse, Wait>;

Step decide(const Evidence& evidence);
Standing standing_after(Refuse refusal);

}  // namespace castellan::tier::ownership
