#include "router/grpc/client/suspect_gate.hpp"

#include "router/calls/message_calls.hpp"

namespace troupe::router::grpc {

namespace {

// Longer than a write of an entity, or a new connection.
constexpr auto slow_after = duration{std::chrono::milliseconds{250}};

} // namespace

error suspect_gate::enter(
  const call_id& id, const std::string& method, std::uint32_t losses, time_point now) {
  if (alone_ && alone_->id == id)
    return {}; // Its repeat joins it.
  if (alone_ && now < alone_->until)
    return with_detail(
      fail(
        ec::busy, "it waits, because a worker was lost with it and with other messages"),
      attempt_detail::no_room);
  if (alone_)
    end_time_alone(now);
  has_culprit_ = false;
  if (losses == 1)
    once_lost_.insert(id);
  const auto is_brief = losses == 1 && slow_methods_.contains(method);
  alone_ = lone_suspect{
    id, method, now,
    losses >= 3 ? time_point::max()
                : now + (is_brief ? short_time_alone : long_time_alone),
    losses > 1 && !late_.empty()};
  return {};
}

void suspect_gate::end_time_alone(time_point now) {
  if (now - alone_->since >= slow_after)
    slow_methods_.insert(alone_->method);
  if (now - alone_->since >= long_time_alone)
    late_.insert(alone_->id);
  alone_.reset();
}

error suspect_gate::lost(const call_id& id, const error& why) {
  const auto was_alone = alone_ && alone_->id == id;
  const auto is_blamed = was_alone && !alone_->is_doubtful;
  has_culprit_
    = has_culprit_
      || (alone_ && !alone_->is_doubtful && alone_->until > alone_->since + short_time_alone);
  // With a second loss, each of the culprit's neighbours would take a long time alone.
  const auto is_spared = has_culprit_ && !was_alone && once_lost_.contains(id);
  abandoned(id);
  slow_methods_.clear();
  if (is_spared)
    return why;
  return with_detail(
    why, is_blamed ? attempt_detail::worker_lost_alone : attempt_detail::worker_lost);
}

void suspect_gate::ended(const call_id& id, time_point now) {
  if (alone_ && alone_->id == id)
    end_time_alone(now);
  once_lost_.erase(id);
  if (!late_.empty() && late_.erase(id) > 0 && late_.empty() && alone_)
    alone_->is_doubtful = false;
}

} // namespace troupe::router::grpc
