#include "cluster/link/link.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

namespace troupe::cluster {

using namespace std::chrono_literals;

namespace {

// How often calls are checked for `call_age_max`.
constexpr auto sweep_interval = 1s;

// Larger credits are reduced to this, so that their sum cannot overflow.
constexpr auto credit_max = std::int64_t{1} << 61U;

bool is_request(const payload& x) { return x.kind == payload_kind::request; }

} // namespace

link::link(
  const link_config& config, local_identity self, node_id peer, std::string address,
  random_source random)
    : config_{config}, self_{std::move(self)}, peer_{peer}, address_{std::move(address)},
      random_{random}, backoff_{config.redial_min, config.redial_max} {}

std::string_view to_string(link_news_kind x) {
  switch (x) {
    case link::news_kind::up:
      return "up";
    case link::news_kind::leaving:
      return "leaving";
    case link::news_kind::lost:
      return "lost";
    case link::news_kind::down:
      return "down";
  }
  return "unknown";
}

// -- events from this process

link::output link::send(payload x, lane lane, time_point now, std::size_t claimed_bytes) {
  auto out = output{};
  auto message = waiting{std::move(x), claimed_bytes};
  if (auto why = obstacle(message, lane)) {
    answer_dropped_ = answer_dropped_ || !is_request(message.payload);
    give_up(out, std::move(message), why);
    return out;
  }
  if (is_request(message.payload))
    calls_.insert_or_assign({message.payload.from, message.payload.call}, now);
  auto& box = queues_[index(lane)];
  box.bytes += message.unasked_bytes();
  box.messages.push_back(std::move(message));
  last_used_ = now;
  flush(out, lane, now);
  want_association(out, now);
  return out;
}

/// Returns the reason why the message cannot be queued, or none.
error link::obstacle(const waiting& x, lane lane) const {
  auto cost = credit_cost(x.payload);
  if (left_)
    return fail(ec::stopping, "this node is leaving");
  if (cost > config_.frame_bytes_max)
    return fail(
      ec::too_large, "a message of " + std::to_string(cost)
                       + " bytes exceeds link.frame_bytes_max = "
                       + std::to_string(config_.frame_bytes_max));
  if (!reachable())
    return fail(ec::unreachable, "the peer's address is not known");
  const auto& box = queues_[index(lane)];
  auto bytes = x.unasked_bytes();
  if (bytes > 0 && box.bytes > 0 && box.bytes + bytes > config_.queue_bytes_max)
    return fail(ec::busy, "the send queue is full, because the peer is too slow");
  return {};
}

link::output link::watch(link_target target, time_point now) {
  auto out = output{};
  if (!reachable())
    out.ended_actors.push_back(
      {std::move(target), ec::unreachable, "the peer's address is not known"});
  else if (watches_.insert(target).second && up())
    put(out, lane::control, cluster::watch{std::move(target)}, now);
  want_association(out, now);
  return out;
}

link::output link::tell_ended(ended x, time_point now) {
  auto out = output{};
  if (up())
    put(out, lane::control, std::move(x), now);
  return out;
}

link::output link::consumed(association_id id, lane lane, std::uint64_t bytes) {
  auto out = output{};
  if (up() && association_->id == id)
    give_back(out, lane, bytes);
  return out;
}

void link::give_back(output& out, lane lane, std::uint64_t bytes) {
  auto& state = association_->lanes[index(lane)];
  state.consumed += bytes;
  if (state.connection && state.consumed >= config_.window_bytes(lane) / 4)
    out.frames.push_back({*state.connection, credit{std::exchange(state.consumed, 0)}});
}

link::output link::peer_dead(troupe::incarnation incarnation, time_point now) {
  auto out = output{};
  if (!known_ || incarnation < known_->incarnation)
    return out;
  // A peer that has announced its leave will send a goodbye after its last answers. If it
  // fails before that, `silence_max` ends the association.
  if (
    association_ && association_->announced
    && association_->peer.incarnation == incarnation)
    return out;
  auto why = fail(ec::link_lost, "membership has declared the peer dead");
  // Keep an association with a later incarnation, whose handshake may not be complete.
  if (association_ && association_->peer.incarnation <= incarnation)
    drop_association(out, why, now);
  go_down(out, why);
  return out;
}

link::output link::pin(time_point now) {
  auto out = output{};
  ++pins_;
  want_association(out, now);
  return out;
}

void link::unpin() {
  TROUPE_ASSERT(pins_ > 0);
  --pins_;
}

link::output link::announce_leave(time_point now) {
  auto out = output{};
  announced_ = true;
  if (up())
    put(out, lane::control, heartbeat{true}, now);
  return out;
}

/// Returns true if all answers of this process were sent.
bool link::settled() const {
  return announced_ && !answer_dropped_
         && std::ranges::all_of(
           queues_, [](const auto& x) { return x.messages.empty(); });
}

link::output link::leave(time_point now) {
  auto out = output{};
  left_ = true;
  auto why = fail(ec::stopping, "this node is leaving");
  if (association_) {
    if (association_->up)
      for (auto lane : all_lanes)
        put(out, lane, goodbye{.leaving = true, .settled = settled()}, now);
    close_connections(out);
    association_.reset();
  }
  go_down(out, why);
  return out;
}

// -- time

link::output link::tick(time_point now) {
  auto out = output{};
  sweep_calls(out, now);
  if (
    association_ && !association_->up
    && now - association_->since > config_.dial_deadline + 2 * config_.handshake_deadline)
    drop_association(
      out, fail(ec::unreachable, "the peer did not finish its handshake"), now);
  keep_alive(out, now);
  if (lost_at_ && !up() && now - *lost_at_ >= config_.down_after)
    go_down(out, fail(ec::link_lost, "the peer has not returned within link.down_after"));
  if (
    up() && !association_->closing && idle() && now - last_used_ >= config_.idle_after) {
    association_->closing = true;
    for (auto each : all_lanes)
      put(out, each, goodbye{}, now);
  }
  want_association(out, now);
  return out;
}

void link::keep_alive(output& out, time_point now) {
  if (!up())
    return;
  if (auto why = silence(now)) {
    drop_association(out, why, now);
    return;
  }
  // The tick that sent the last heartbeat may have been later than this one.
  const auto quiet_max = config_.heartbeat_interval - config_.heartbeat_interval / 8;
  for (auto each : all_lanes)
    if (now - association_->lanes[index(each)].last_sent >= quiet_max)
      put(out, each, heartbeat{announced_}, now);
}

// Lanes that were closed after their goodbye are not checked. The second check detects a
// damaged length field, with which a frame would never be complete.
error link::silence(time_point now) const {
  for (auto each : all_lanes) {
    const auto& state = association_->lanes[index(each)];
    auto which = std::string{each == lane::control ? "control" : "bulk"};
    if (state.connection && now - state.last_heard > config_.silence_max)
      return fail(ec::link_lost, "no data from the peer on the " + which + " lane");
    if (state.connection && now - state.last_frame > config_.frame_deadline)
      return fail(
        ec::link_lost, "no complete frame from the peer on the " + which
                         + " lane within link.frame_deadline");
  }
  return {};
}

void link::sweep_calls(output& out, time_point now) {
  if (now - swept_at_ < sweep_interval)
    return;
  swept_at_ = now;
  auto overdue = std::set<std::pair<actor_number, std::uint64_t>>{};
  for (const auto& [call, since] : calls_)
    if (now - since >= config_.call_age_max)
      overdue.insert(call);
  for (const auto& call : overdue) {
    calls_.erase(call);
    out.failures.push_back(
      {call.first, call.second, fail(ec::deadline_exceeded, "the peer did not answer")});
  }
  if (overdue.empty())
    return;
  for (auto& box : queues_)
    std::erase_if(box.messages, [&](const auto& x) {
      if (!is_request(x.payload) || !overdue.contains({x.payload.from, x.payload.call}))
        return false;
      box.bytes -= x.unasked_bytes();
      out.released_bytes += x.claimed_bytes;
      return true;
    });
}

// -- frames of an agreed connection

void link::heard(connection_id connection, time_point now) {
  if (auto lane = lane_of(connection))
    association_->lanes[index(*lane)].last_heard = now;
}

link::output link::arrived(connection_id connection, link_frame frame, time_point now) {
  auto out = output{};
  if (auto lane = lane_of(connection)) {
    auto& state = association_->lanes[index(*lane)];
    state.last_heard = state.last_frame = now;
    if (auto* refused = std::get_if<refuse>(&frame))
      drop_association(out, fail(refused->code, refused->why), now);
    else if (std::holds_alternative<confirm>(frame) && !state.confirmed)
      on_confirm(out, *lane, now);
    else if (up() && state.confirmed)
      on_frame(out, *lane, std::move(frame), now);
    else
      drop_association(
        out, fail(ec::malformed, "the peer did not confirm the link"), now);
  }
  return out;
}

void link::on_frame(output& out, lane lane, link_frame frame, time_point now) {
  if (auto* message = std::get_if<payload>(&frame)) {
    on_payload(out, lane, std::move(*message), now);
  } else if (auto* given = std::get_if<credit>(&frame)) {
    auto& state = association_->lanes[index(lane)];
    state.credit = std::min(state.credit, credit_max) + credit_of(given->bytes);
    flush(out, lane, now);
  } else if (auto* sign = std::get_if<heartbeat>(&frame)) {
    if (sign->leaving && !std::exchange(association_->announced, true))
      out.news.push_back({news_kind::leaving, *known_, {}});
  } else if (auto* wish = std::get_if<cluster::watch>(&frame)) {
    out.watches.push_back(std::move(wish->target));
  } else if (auto* end = std::get_if<ended>(&frame)) {
    if (watches_.erase(end->target) > 0)
      out.ended_actors.push_back(std::move(*end));
  } else if (auto* parting = std::get_if<goodbye>(&frame)) {
    on_goodbye(out, lane, *parting, now);
  } else if (std::holds_alternative<stay>(frame)) {
    on_stay(out, now);
  } else {
    drop_association(out, fail(ec::malformed, "the peer repeats its handshake"), now);
  }
}

void link::on_payload(output& out, lane lane, payload x, time_point now) {
  last_used_ = now;
  if (x.kind == payload_kind::answer) {
    // Drop an answer that arrives after its request has failed.
    const auto* to = std::get_if<actor_number>(&x.to);
    if (to == nullptr || calls_.erase({*to, x.call}) == 0) {
      ++out.dropped;
      give_back(out, lane, credit_cost(x));
      return;
    }
  }
  out.arrivals.push_back({association_->id, lane, std::move(x)});
}

// A goodbye loses no messages. It is sent on both lanes after the last message, and takes
// effect when it has arrived on both. An idle link closes when each end has received the
// other's goodbye. A peer that leaves does not wait for an answer. After a renewal, the answers
// to open calls arrive in the next association.
void link::on_goodbye(output& out, lane lane, const goodbye& x, time_point now) {
  association_->lanes[index(lane)].goodbye_heard = true;
  association_->lanes[index(lane)].settled = x.settled;
  association_->peer_leaving = association_->peer_leaving || x.leaving;
  for (const auto& state : association_->lanes)
    if (!state.goodbye_heard)
      return;
  if (association_->peer_leaving) {
    auto settled = std::ranges::all_of(association_->lanes, &lane_state::settled);
    auto why = fail(settled ? ec::unreachable : ec::link_lost, "the peer has left");
    end_association(out, why, now);
    go_down(out, why);
    return;
  }
  if (!association_->closing && !x.renewing && !idle()) {
    for (auto& state : association_->lanes)
      state.goodbye_heard = false;
    put(out, lane::control, stay{}, now);
    return;
  }
  if (!association_->closing)
    for (auto each : all_lanes)
      put(out, each, goodbye{}, now);
  const auto was_renewed = x.renewing || association_->refused_at;
  close_connections(out);
  association_.reset();
  if (was_renewed && !calls_.empty())
    lost_at_ = now; // If there is no next association, they fail after `down_after`.
  want_association(out, now);
}

void link::on_stay(output& out, time_point now) {
  association_->closing = false;
  last_used_ = now;
  for (auto each : all_lanes)
    flush(out, each, now);
}

// -- sending

void link::put(output& out, lane lane, link_frame frame, time_point now) {
  auto& state = association_->lanes[index(lane)];
  state.last_sent = now;
  // The peer may have closed this lane after its goodbye.
  if (state.connection)
    out.frames.push_back({*state.connection, std::move(frame)});
}

void link::flush(output& out, lane lane, time_point now) {
  if (!up() || association_->closing || association_->peer_leaving)
    return;
  auto& box = queues_[index(lane)];
  auto& state = association_->lanes[index(lane)];
  while (!box.messages.empty() && state.credit > 0) {
    auto& next = box.messages.front();
    state.credit -= static_cast<std::int64_t>(credit_cost(next.payload));
    box.bytes -= next.unasked_bytes();
    out.released_bytes += next.claimed_bytes;
    put(out, lane, std::move(next.payload), now);
    box.messages.pop_front();
  }
}

std::int64_t link::credit_of(std::uint64_t bytes) {
  return static_cast<std::int64_t>(std::min<std::uint64_t>(bytes, credit_max));
}

void link::give_up(output& out, waiting x, const error& why) {
  out.released_bytes += x.claimed_bytes;
  auto& message = x.payload;
  if (is_request(message)) {
    out.failures.push_back({message.from, message.call, why});
    return;
  }
  ++out.dropped;
  if (message.kind == payload_kind::note && message.from.value() != 0)
    out.undelivered.push_back({std::move(message), why});
}

void link::fail_calls(output& out, const error& why) {
  for (const auto& [call, since] : calls_)
    out.failures.push_back({call.first, call.second, why});
  calls_.clear();
}

void link::fail_queues(output& out, const error& why) {
  for (auto& box : queues_) {
    for (auto& x : box.messages) {
      // Only requests have an entry in `calls_`. An answer may have the same numbers.
      if (is_request(x.payload))
        calls_.erase({x.payload.from, x.payload.call});
      give_up(out, std::move(x), why);
    }
    box = {};
  }
}

// A client has no address, but may return within `down_after`.
bool link::reachable() const { return association_ || lost_at_ || !address_.empty(); }

/// Whether messages or answers are still to be sent.
bool link::busy() const {
  auto queued = std::any_of(
    queues_.begin(), queues_.end(), [](const auto& x) { return !x.messages.empty(); });
  return queued || !calls_.empty();
}

bool link::idle() const { return !busy() && watches_.empty() && pins_ == 0; }

bool link::unused() const { return !association_ && !lost_at_ && idle(); }

// -- creating and ending associations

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
