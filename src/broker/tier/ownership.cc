// SPDX-License-Identifier: Apache-2.0
// Castellan authors

#include "broker/tier/ownership.h"

#include "common/base/saturating.h"
#include "common/logging/logger.h"

namespace castellan::tier {

namespace {

constexpr std::chrono::seconds owner_confirmation_time{1};
constexpr std::string_view take_over_advice =
    "If this cluster is to replace the other one, stop the other one and run `castellan restore take-over`";

}  // namespace

TopicId Ownership::catalog_id() const {
  const image::Topic* topic = context_.image().topics.by_name(catalog::metadata_topic);
  return topic ? topic->id : TopicId();
}

std::string Ownership::metadata_folder() const {
  return io::join(context_.static_server().metadata_log_dir, "__cluster_metadata-0");
}

void Ownership::on_image() {
  if (!first_offset_) {
    first_offset_ = context_.image().last_offset.value;
    if (catalog_id().value.is_zero()) new_catalog_.emplace();
  }
  if (new_catalog_ == TopicId()) new_catalog_ = catalog_id();
  if (catalog_id() != id_) check();
}

Uuid Ownership::on_upload() {
  const auto min_pause = std::min<Duration>(task_interval(), owner_confirmation_time);
  if (confirmed_at_ && context_.now().monotonic - *confirmed_at_ >= min_pause) check();
  return lineage_;
}

void Ownership::confirm_removal(io::Done<> done) {
  CHECK(confirmed_at_.has_value() == is_owner());
  if (confirmed_at_ &&
      context_.now().monotonic - *confirmed_at_ < std::min<Duration>(task_interval(), owner_confirmation_time))
    return done({});
  removals_.push_back(std::move(done));
  check();
}

void Ownership::check() {
  if (std::exchange(is_checking_, true)) return;
  if (const auto timer = std::exchange(next_check_, std::nullopt)) context_.deadlines.cancel(*timer);
  if (std::exchange(id_, catalog_id()) != catalog_id()) {
    lineage_ = id_.value;
    set_standing(Standing::unknown);
  }
  if (id_.value.is_zero()) return postpone({ErrorCode::OPERATION_NOT_ATTEMPTED, "the catalog does not exist"});
  client_.read_owner(id_, std::bind_front(&Ownership::on_read, this));
}

void Ownership::on_read(const Result<objects::Owner>& owner) {
  if (owner) {
    return compare(*owner, context_.now().monotonic,
                   [this, owner] { is_owner() ? accept(*owner) : sample_later_segments(*owner); });
  }
  // A directory whose mount is gone looks like this, so an owner needs the same proof as at its start.
  if (is_owner() && owner.error().code == ErrorCode::RESOURCE_NOT_FOUND) set_standing(Standing::unknown);
  if (is_owner() || standing_ == Standing::replaced || !objects::may_be_absent(owner.error()))
    return postpone(owner.error());
  if (!objects::is_restored_owner_id(id_)) return compare_earlier_owner();
  refuse(Standing::restored, fmt::format("it was restored from another cluster's objects, and has not taken over "
                                         "rsm.config.key.prefix={}. {}",
                                         client_.prefix(), take_over_advice));
}

void Ownership::compare(const objects::Owner& owner, MonotonicTime began, const Step& if_own) {
  constexpr std::chrono::seconds max_wait{5};
  constexpr std::chrono::milliseconds poll_interval{100};
  if (!owner.successor.value.is_zero()) {
    return refuse(Standing::replaced, fmt::format("the cluster with the owner id {} has taken it over. {}",
                                                  owner.successor, take_over_advice));
  }
  const auto again = [=, this] { compare(owner, began, if_own); };
  const auto wait = [&] {
    const MonotonicTime now = context_.now().monotonic;
    if (now - began < max_wait) services_.after(poll_interval, again);
    return now - began < max_wait;
  };
  if (owner.position.offset > context_.image().last_offset.value) {
    // Another broker may have written it just now. This broker may also be behind, so the refusal is not recorded.
    if (!wait()) refuse_foreign(owner);
    return;
  }
  if (owner.position == compared_) {
    std::optional<bool> is_foreign = services_.metadata.is_foreign(owner.lineage);
    if (origin_ != PositionOrigin::unknown) {
      is_foreign = origin_ == PositionOrigin::foreign;
      services_.metadata.record_lineage(owner.lineage, *is_foreign);
    }
    if (is_foreign.has_value()) return *is_foreign ? refuse_foreign(owner) : if_own();
    if (!wait()) postpone({ErrorCode::KAFKA_STORAGE_ERROR, fmt::format("{} is not loaded", catalog::metadata_topic)});
    return;
  }
  // An owner spares the search if the writer is one of its own brokers. A copy of running disks lists them too.
  const auto is_writer = [&](const auto& broker) { return broker.value.incarnation_id.value == owner.writer; };
  if (is_owner() && std::ranges::any_of(context_.image().cluster.brokers, is_writer)) return if_own();
  client_.completions().on_worker(
      std::bind_front(origin_of_position, std::ref(context_.files), metadata_folder(), owner.position),
      [this, again, position = owner.position](const Result<PositionOrigin>& origin) {
        if (!origin) return postpone(origin.error());
        compared_ = position;
        origin_ = *origin;
        again();
      });
}

// Deletions must not wait for the write, because a store that is full refuses it.
void Ownership::accept(const objects::Owner& owner) {
  lineage_ = owner.lineage;
  set_standing(Standing::owner);
  for (const auto& done : std::exchange(removals_, {})) done({});
  const int64_t age_ms = saturating_subtract(context_.now().wall.milliseconds, owner.written_ms);
  const bool is_old = owner.position.offset < first_offset_ || age_ms >= refresh_interval.count();
  if (is_old) write([this] { end_check(refresh_interval); });
  else end_check(refresh_interval - std::chrono::milliseconds(std::max<int64_t>(age_ms, 0)));
}

void Ownership::write(const Step& then) {
  CHECK(is_checking_, "the owner object is written outside a check");
  const auto on_position = [this, then](const Result<objects::MetadataPosition>& position) {
    if (!position) return postpone(position.error());
    compared_ = *position;
    origin_ = PositionOrigin::own;
    const auto* self = context_.image().cluster.broker(context_.node_id);
    const objects::Owner owner{.cluster_id = cluster_id_,
                               .lineage = lineage_,
                               .position = *position,
                               .written_ms = context_.now().wall.milliseconds,
                               .writer = self ? self->incarnation_id.value : Uuid()};
    client_.put(objects::owner_key(client_.prefix(), id_), objects::encode_owner(owner),
                [this, then](const Result<void>& written) { written ? then() : postpone(written.error()); });
  };
  client_.completions().on_worker(std::bind_front(metadata_position_at, std::ref(context_.files), metadata_folder(),
                                                  context_.image().last_offset.value),
                                  on_position);
}

void Ownership::refuse(Standing standing, const std::string& reason) {
  const Error error{ErrorCode::KAFKA_STORAGE_ERROR, "this cluster only reads the remote storage, because " + reason};
  context_.lines.complain(error.message);
  set_standing(standing);
  for (const auto& done : std::exchange(removals_, {})) done(unexpected(error));
  end_check(task_interval());
}

void Ownership::refuse_foreign(const objects::Owner& owner) {
  refuse(Standing::replaced, fmt::format("its owner has a metadata record at offset {} that this broker lacks, as "
                                         "after a start from a backup. {}",
                                         owner.position.offset, take_over_advice));
}

void Ownership::postpone(const Error& error) {
  const std::string line = fmt::format(
      "cannot check the owner object {}, retrying: {}{}", objects::owner_key(client_.prefix(), id_), error.message,
      error.code == ErrorCode::CORRUPT_MESSAGE ? ". `castellan restore take-over` replaces a damaged object" : "");
  if (error.code != ErrorCode::OPERATION_NOT_ATTEMPTED) context_.lines.warn(line);
  for (const auto& done : std::exchange(removals_, {})) done(fail(ErrorCode::KAFKA_STORAGE_ERROR, "{}", line));
  const bool is_urgent = standing_ == Standing::unknown;
  end_check(is_urgent ? std::min<Duration>(task_interval(), std::chrono::seconds(1)) : task_interval());
}

void Ownership::set_standing(Standing standing) {
  confirmed_at_ = standing == Standing::owner ? std::optional(context_.now().monotonic) : std::nullopt;
  if (std::exchange(standing_, standing) == standing) return;
  if (is_owner()) logging::server.info("this cluster owns its remote storage, with the owner id {}", id_);
  on_changed();
}

void Ownership::end_check(Duration pause) {
  CHECK(is_checking_, "a check of the owner object ends twice");
  is_checking_ = false;
  if (!removals_.empty() || catalog_id() != id_) return check();
  next_check_ = services_.after(pause, [this] { check(); });
}

}  // namespace castellan::tier
