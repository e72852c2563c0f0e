// The part of `link` that creates and ends associations.
#include "actors/base/assert.hpp"
#include "cluster/link/copies.hpp"
#include "cluster/link/link.hpp"

#include <algorithm>
#include <utility>

namespace troupe::cluster {

bool link::wanted() const { return !idle() && !left_; }

void link::want_association(output& out, time_point now) {
  if (association_ || !wanted())
    return;
  if (!reachable())
    fail_waiting(out, fail(ec::unreachable, "the peer's address is not known"));
  if (address_.empty() || now < redial_at_)
    return;
  auto id = association_id{random_()};
  association_ = live_association{
    .id = id, .ours = true, .peer = {}, .since = now, .where = address_, .lanes = {}};
  out.dials.push_back({id, lane::control, address_});
}

std::optional<lane> link::lane_of(connection_id x) const {
  if (association_)
    for (auto each : all_lanes)
      if (association_->lanes[index(each)].connection == x)
        return each;
  return std::nullopt;
}

// -- offers

link::output
link::offered(connection_id connection, const link_offer& offer, time_point now) {
  TROUPE_ASSERT(offer.peer.id == peer_);
  auto out = output{};
  if (
    is_rival(offer) && (!rival_since_ || now - *rival_since_ > 10 * config_.silence_max))
    rival_since_ = now;
  if (auto why = refusal(offer, now)) {
    out.frames.push_back({connection, refuse{code_of(why), sentence_of(why)}});
    out.closes.push_back(connection);
    return out;
  }
  if (!offer.address.empty())
    address_ = offer.address;
  if (offer.ours)
    take_ours(out, connection, offer, now);
  else
    take_inbound(out, connection, offer, now);
  return out;
}

error link::refusal(const link_offer& offer, time_point now) const {
  auto is_next_lane = association_ && association_->id == offer.association;
  if (left_)
    return fail(ec::stopping, "node " + self_.self.name.value() + " is leaving");
  if (auto why = judge_copy(offer))
    return why;
  if (is_next_lane) {
    auto taken = association_->lanes[index(offer.lane)].connection.has_value();
    auto other_peer = offer.lane == lane::bulk && association_->peer != offer.peer;
    if (taken || other_peer || association_->ours != offer.ours)
      return fail(ec::malformed, "a lane of this association was offered twice");
    return {};
  }
  if (offer.lane == lane::bulk)
    return fail(ec::already_exists, "the association of this lane has ended");
  auto peer_known = association_ && association_->peer.id == peer_;
  if (
    !association_
    || (peer_known && association_->peer.incarnation < offer.peer.incarnation))
    return {};
  // If both ends have dialled at the same time, both keep the association of the smaller
  // node id. If the peer dials much later than this end, it has lost the existing
  // association. If the same end has dialled twice, the later association is valid,
  // because the other end has dropped the earlier one.
  auto at_once
    = now - association_->since < config_.dial_deadline + config_.handshake_deadline;
  auto smaller_made_it = association_->ours == (self_.self.id < peer_);
  if (association_->ours != offer.ours && at_once && smaller_made_it)
    return fail(ec::already_exists, "the two nodes already have a link");
  return {};
}

/// Whether a later incarnation comes from another address while the link is up.
bool link::is_rival(const link_offer& offer) const {
  return up() && offer.peer.incarnation > known_->incarnation && !address_.empty()
         && offer.address != address_;
}

error link::judge_copy(const link_offer& offer) const {
  if (!latest_)
    return {};
  if (offer.peer.incarnation < latest_->incarnation)
    return refuse_copy(
      offer.peer, copy_sign::ended, to_string(latest_->incarnation) + " is known here");
  if (offer.peer.incarnation == latest_->incarnation && offer.process != latest_->process)
    return refuse_copy(
      offer.peer, copy_sign::used_twice, "the other process is known here");
  if (!is_rival(offer))
    return {};
  // If the node has moved, the link to its former process ends within `silence_max`.
  if (
    association_->lanes[index(lane::control)].last_heard
    <= *rival_since_ + config_.silence_max)
    return fail(ec::busy, offer.peer.name.value() + " has just answered at " + address_);
  return refuse_copy(
    offer.peer, copy_sign::still_lives, "the original runs at " + address_);
}

void link::take_inbound(
  output& out, connection_id connection, const link_offer& offer, time_point now) {
  if (association_ && association_->id != offer.association)
    end_association(out, fail(ec::link_lost, "the peer has opened another link"), now);
  if (!association_)
    association_ = live_association{
      .id = offer.association,
      .ours = false,
      .peer = offer.peer,
      .since = now,
      .where = {},
      .lanes = {}};
  auto& state = association_->lanes[index(offer.lane)];
  state.connection = connection;
  state.credit = credit_of(offer.credit);
  association_->process = offer.process;
  association_->version = offer.version;
  out.frames.push_back(
    {connection, welcome{
                   self_.cluster, self_.self, self_.link_address, offer.version,
                   config_.window_bytes(offer.lane), self_.process}});
}

void link::take_ours(
  output& out, connection_id connection, const link_offer& offer, time_point now) {
  // When a seed is dialled, its identity is unknown until the handshake. So this link may
  // learn of the association only now.
  if (association_ && association_->id != offer.association)
    end_association(out, fail(ec::link_lost, "another link has opened"), now);
  if (!association_)
    association_ = live_association{
      .id = offer.association,
      .ours = true,
      .peer = {},
      .since = now,
      .where = address_,
      .lanes = {}};
  association_->peer = offer.peer;
  auto& state = association_->lanes[index(offer.lane)];
  state.connection = connection;
  state.credit = credit_of(offer.credit);
  association_->process = offer.process;
  association_->version = offer.version;
  put(out, offer.lane, confirm{}, now);
  if (offer.lane == lane::control)
    out.dials.push_back({association_->id, lane::bulk, association_->where});
}

void link::on_confirm(output& out, lane lane, time_point now) {
  auto& states = association_->lanes;
  states[index(lane)].confirmed = true;
  if (association_->up)
    return;
  if (association_->ours) {
    // The acceptor sends `confirm` after it has received `confirm` on both lanes.
    if (!states[0].connection || !states[1].connection) {
      drop_association(
        out, fail(ec::malformed, "the peer confirmed a half-open link"), now);
      return;
    }
  } else {
    if (!states[0].confirmed || !states[1].confirmed)
      return;
    for (auto each : all_lanes)
      put(out, each, confirm{}, now);
  }
  come_up(out, now);
}

void link::come_up(output& out, time_point now) {
  if (told_up_ && known_->incarnation != association_->peer.incarnation)
    go_down(out, fail(ec::stale_incarnation, "the peer has restarted"));
  if (!known_ || known_->incarnation != association_->peer.incarnation)
    rival_since_.reset();
  known_ = association_->peer;
  latest_ = {known_->incarnation, association_->process};
  known_version_ = association_->version;
  association_->up = true;
  told_up_ = true;
  lost_at_.reset();
  backoff_.reset();
  last_used_ = now;
  for (auto& state : association_->lanes)
    state.last_heard = state.last_frame = now;
  out.news.push_back({news_kind::up, *known_, {}});
  if (announced_)
    put(out, lane::control, heartbeat{true}, now);
  for (const auto& target : watches_)
    put(out, lane::control, cluster::watch{target}, now);
  for (auto each : all_lanes)
    flush(out, each, now);
}

// -- endings

link::output link::dial_failed(association_id id, const error& why, time_point now) {
  auto out = output{};
  if (association_ && association_->id == id)
    drop_association(out, why, now);
  return out;
}

link::output link::broke(connection_id connection, const error& why, time_point now) {
  auto out = output{};
  auto lane = lane_of(connection);
  if (!lane)
    return out;
  auto& state = association_->lanes[index(*lane)];
  // After its goodbye a lane may close while messages still arrive on the other.
  if (state.goodbye_heard && (association_->closing || association_->peer_leaving)) {
    state.connection.reset();
    out.closes.push_back(connection);
  } else {
    drop_association(out, why, now);
  }
  return out;
}

link::output link::reject(association_id id, const error& why, time_point now) {
  auto out = output{};
  if (!up() || association_->id != id)
    return out;
  for (auto each : all_lanes) // The peer may notice the end of either lane first.
    put(out, each, refuse{code_of(why), sentence_of(why)}, now);
  drop_association(out, why, now);
  return out;
}

link::output link::renew(const error& why, time_point now) {
  auto out = output{};
  if (!up())
    return out;
  auto& since = association_->refused_at;
  if (!since)
    since = now;
  const auto is_ending = association_->closing || association_->peer_leaving;
  if (now - *since >= config_.renewal_max) { // Also if the peer ignores the goodbye.
    drop_association(out, why, now);
  } else if (!is_ending) {
    association_->closing = true;
    for (auto each : all_lanes)
      put(out, each, goodbye{.renewing = true}, now);
  }
  return out;
}

void link::close_connections(output& out) {
  for (auto& state : association_->lanes)
    if (auto connection = std::exchange(state.connection, std::nullopt))
      out.closes.push_back(*connection);
}

// Fails the requests that were sent. Queued messages are sent in the next association.
void link::end_association(output& out, const error& why, time_point now) {
  auto was_up = association_->up;
  const auto heard = std::max(
    association_->lanes[index(lane::control)].last_heard,
    association_->lanes[index(lane::bulk)].last_heard);
  close_connections(out);
  association_.reset();
  if (!was_up)
    return;
  lost_at_ = now;
  auto lost = fail(ec::link_lost, "the link broke: " + sentence_of(why));
  out.news.push_back(
    {news_kind::lost, *known_, why == ec::unreachable ? why : lost, now - heard});
  auto waits_yet = std::set<std::pair<actor_number, std::uint64_t>>{};
  for (const auto& box : queues_)
    for (const auto& x : box.messages)
      if (x.payload.kind == payload_kind::request)
        waits_yet.insert({x.payload.from, x.payload.call});
  std::erase_if(calls_, [&](const auto& entry) {
    const auto& [call, since] = entry;
    if (waits_yet.contains(call))
      return false;
    out.failures.push_back({call.first, call.second, lost});
    return true;
  });
}

void link::drop_association(output& out, const error& why, time_point now) {
  end_association(out, why, now);
  // A peer that refuses because there is another association will use that one. Wait for
  // it.
  auto patient
    = code_of(why) == ec::already_exists && backoff_.peek() < config_.redial_max;
  if (!lost_at_ && !patient)
    fail_waiting(
      out, fail(ec::unreachable, "the peer cannot be reached: " + sentence_of(why)));
  back_off(now);
}

void link::back_off(time_point now) {
  const auto pause = backoff_.next();
  redial_at_ = now + random_.between(pause / 2, pause);
}

void link::fail_waiting(output& out, const error& why) {
  fail_queues(out, why);
  end_watches(out, why);
}

void link::end_watches(output& out, const error& why) {
  for (const auto& target : std::exchange(watches_, {}))
    out.ended_actors.push_back({target, code_of(why), sentence_of(why)});
}

void link::go_down(output& out, const error& why) {
  lost_at_.reset();
  fail_queues(out, why);
  fail_calls(out, why);
  end_watches(out, why);
  if (std::exchange(told_up_, false))
    out.news.push_back({news_kind::down, *known_, why});
}

} // namespace troupe::cluster
