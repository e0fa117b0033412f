// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/ownership_rule.h"

namespace castellan::tier::ownership {

namespace {

// Only this function looks at a result that is neither present nor absent, apart from the take-over's denial.
Step branch(Lookup result, Question question, Step if_present, Step if_absent) {
  switch (result) {
    case Lookup::unasked: return question;
    case Lookup::present: return if_present;
    case Lookup::absent: return if_absent;
    case Lookup::denied: return Wait::denied;
    case Lookup::failed: break;
  }
  return Wait::store;
}

Step by_position(const Evidence& evidence, Step if_own) {
  switch (evidence.position) {
    case Position::unasked: return Question::position;
    case Position::own: return if_own;
    case Position::foreign: return Refuse::from_backup;
    // A restored cluster may have the cluster id of the one that it has replaced.
    case Position::unknown: return evidence.is_other_restore ? Refuse::taken_over : if_own;
    case Position::undecided: break;
  }
  return Wait::position;
}

// Judges an owner object that is present.
Step by_object(const Evidence& evidence, Step if_own) {
  if (evidence.names_successor) return Refuse::taken_over;
  // Castellan 1.1.0 has claimed buckets whose policy denies each read of an absent object. There the owner object
  // alone decides, as it did in that release.
  if (evidence.take_over == Lookup::denied && !evidence.checks_take_over) return by_position(evidence, if_own);
  return branch(evidence.take_over, Question::take_over, Refuse::taken_over, by_position(evidence, if_own));
}

// An owner that uploads keeps its object recent. So an old one may remain from an earlier bucket or prefix.
Step by_age(const Evidence& evidence) {
  const Step if_current = evidence.may_have_writer ? Step(Observe{}) : Accept{};
  if (evidence.standing == Standing::owner || evidence.is_recent) return if_current;
  if (evidence.catalog == CatalogState::unasked) return Question::catalog;
  if (evidence.catalog == CatalogState::loading) return Wait::catalog;
  if (evidence.catalog != CatalogState::has_segments) return if_current;
  return branch(evidence.segments, Question::segments, if_current, Refuse::wrong_store);
}

// The catalog has no segment, but it may have lost its records. Only a leader's log shows whether there are none.
Step by_leaders(const Evidence& evidence) {
  const Step by_objects =
      branch(evidence.leader_objects, Question::leader_objects, Claim::leader_objects, Refuse::wrong_store);
  if (evidence.leaders == Leaders::unasked) return Question::leaders;
  if (evidence.leaders == Leaders::offloaded) return by_objects;
  if (evidence.is_first_catalog || evidence.leaders == Leaders::whole) return Claim::nothing_uploaded;
  if (evidence.leaders == Leaders::lost) return by_objects;
  return evidence.leaders == Leaders::first_epoch ? Wait::older_leader : Wait::any_leader;
}

// A cluster that writes no owner object may still use the store. Its later uploads are the only sign of it.
Step unless_continued(const Evidence& evidence, Claim claim) {
  return branch(evidence.later_upload, Question::later_upload, Refuse::continued, claim);
}

// The store has no owner object. That is right for a new cluster, and for a bucket of Apache Kafka or of Castellan
// 1.0.0. It is also what a wrong bucket or prefix looks like.
Step by_catalog(const Evidence& evidence) {
  switch (evidence.catalog) {
    case CatalogState::unasked: return Question::catalog;
    case CatalogState::loading: return Wait::catalog;
    case CatalogState::no_tiered_topic: return unless_continued(evidence, Claim::nothing_uploaded);
    case CatalogState::no_segment: return by_leaders(evidence);
    case CatalogState::has_segments: break;
  }
  const Step by_segments = branch(evidence.segments, Question::segments,
                                  unless_continued(evidence, Claim::own_segments), Refuse::wrong_store);
  return branch(evidence.earlier_prefix_object, Question::earlier_prefix_object,
                by_object(evidence, Claim::earlier_object), by_segments);
}

Step without_own_object(const Evidence& evidence) {
  // A directory whose mount is gone looks like this, so an owner needs the same proof as at its start.
  if (evidence.standing == Standing::owner) return Suspend{};
  if (evidence.standing == Standing::replaced || evidence.has_claimed) return Wait::store;
  if (evidence.is_restored) return Refuse::restored;
  // A new catalog gives the cluster a new owner id, which must not end the standing of a second cluster.
  // Another cluster describes this one's topic only after a restore and a take-over.
  const Step by_described = evidence.is_other_cluster ? Refuse::taken_over : by_object(evidence, Claim::earlier_object);
  return branch(evidence.described_object, Question::described_object, by_described, by_catalog(evidence));
}

}  // namespace

Step decide(const Evidence& evidence) {
  return branch(evidence.own_object, Question::own_object, by_object(evidence, by_age(evidence)),
                without_own_object(evidence));
}

Standing standing_after(Refuse refusal) {
  if (refusal == Refuse::restored) return Standing::restored;
  return refusal == Refuse::taken_over || refusal == Refuse::from_backup ? Standing::replaced : Standing::misplaced;
}

}  // namespace castellan::tier::ownership
