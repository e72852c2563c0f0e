#include "router/front/room/desk.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

constexpr auto record_poll_interval = duration{500ms};

// A moving line is rewritten this often, so that all fronts have the same time.
constexpr auto record_age_max = duration{1s};

// Writes are costly, because all nodes copy them. A front that never paused would also make the
// writes of the other fronts fail, since each expects the version that it has read.
constexpr auto pause_after_write = duration{50ms};
constexpr auto pause_after_read = duration{10ms};
constexpr auto pause_after_conflict_max = duration{30ms};
constexpr auto pause_after_failure = duration{200ms};

// New rules reach the fronts one after the other. If a late one wrote its former rule back, it
// could close a room that has just opened, and the places would be drawn again.
constexpr auto rules_delay_max = duration{2s};

} // namespace

room_desk::room_desk(room_rule rule, random_source random)
    : rule_{std::move(rule)}, random_{random} {}

void room_desk::rule_is(const room_rule& x) {
  if (std::exchange(rule_, x) != x)
    yields_until_ = time_point::min();
}

void room_desk::cluster_key_is(const sip_key& x) {
  cluster_key_ = x;
  key_ = room_key(cluster_key_, stored_.secret);
}

const room_line* room_desk::line(time_point now) {
  if (stored_.terms == room_terms{})
    return nullptr;
  present_.advance(clock_.time(now));
  return &present_;
}

// -- decisions

room_desk::judgement room_desk::judge(const room_visitor& x, const room_moment& at) {
  const auto ticket
    = line(at.now) != nullptr ? read_ticket(x.ticket, key_) : std::nullopt;
  if (!ticket)
    return {need::number};
  if (ticket->is_pass())
    return ticket->ends > present_.at ? judge_pass(*ticket, false, x.session)
                                      : judgement{need::number};
  if (ticket->number > present_.issued)
    return {need::newer_record};
  const auto place = present_.place_of(ticket->number, key_);
  if (place <= present_.expired)
    return {need::number};
  // The end follows from the turn, so a ticket that is shown again gains nothing.
  if (place <= present_.serving)
    return judge_pass({place, present_.end_of_pass(place)}, true, x.session);
  if (!present_.is_closed)
    return {
      .decision = {
        room_outcome::waiting,
        {},
        place,
        place - present_.serving,
        present_.seconds_until(place)}};
  if (!present_.is_early(rule_, at.wall))
    return {need::opening};
  const auto wait = std::chrono::duration<double>{*rule_.opens - at.wall};
  return {.decision = {.outcome = room_outcome::early, .wait_seconds = wait.count()}};
}

room_desk::judgement room_desk::judge_pass(
  const room_ticket& pass, bool is_new, std::string_view session) const {
  if (!session.empty() && session_mark(session, key_) != pass.session)
    return {.needs = need::claim, .pass = pass};
  return {
    .decision
    = is_new ? admission(pass) : room_decision{room_outcome::passed, {}, pass.number}};
}

room_decision room_desk::admission(const room_ticket& pass) const {
  return {room_outcome::admitted, signed_ticket(pass, key_), pass.number};
}

std::optional<room_decision>
room_desk::decide(const room_visitor& x, const room_moment& at) {
  auto found = judge(x, at);
  if (found.needs != need::nothing)
    return std::nullopt;
  return std::move(found.decision);
}

// -- held requests

std::optional<std::uint64_t>
room_desk::hold(const room_visitor& x, const room_moment& at) {
  if (asking_.size() + numbering_.size() + claiming_.size() >= held_count_max)
    return std::nullopt;
  const auto id = next_id_++;
  auto request
    = held_request{std::string{x.ticket}, std::string{x.session}, at.now + hold_max};
  if (settle(id, request, at) != need::nothing)
    asking_.emplace(id, std::move(request));
  return id;
}

room_desk::need
room_desk::settle(std::uint64_t id, held_request& x, const room_moment& at) {
  auto found = judge({x.ticket, x.session}, at);
  if (found.needs == need::claim) {
    x.pass = found.pass;
    // The name of the row differs for a new record with the same numbers.
    out_.claims.push_back(
      {id, fmt::format("room/{:016x}/{}", sip_hash(key_, "row"), x.pass.number),
       session_mark(x.session, key_), rule_.sessions_max, x.pass.ends - present_.at});
    claiming_.emplace(id, x);
    return need::nothing;
  }
  if (found.needs == need::nothing) {
    if (x.is_ticket_new && found.decision.ticket.empty())
      found.decision.ticket = x.ticket;
    out_.answers.push_back({id, std::move(found.decision)});
  }
  return found.needs;
}

room_desk::output
room_desk::claimed(std::uint64_t request, claim_result result, const room_moment& at) {
  auto found = claiming_.extract(request);
  if (found.empty())
    return tick(at);
  auto& x = found.mapped();
  if (result == claim_result::refused) {
    x.ticket.clear();
    x.is_ticket_new = false;
    asking_.insert(std::move(found));
    return tick(at);
  }
  if (result == claim_result::granted)
    x.pass.session = session_mark(x.session, key_);
  out_.answers.push_back({request, admission(x.pass)});
  return tick(at);
}

// A visitor with a valid pass is not turned away because the storage fails.
void room_desk::end_overdue(time_point now) {
  for (auto* all : {&asking_, &numbering_, &claiming_})
    for (; !all->empty() && all->begin()->second.deadline <= now;
         all->erase(all->begin())) {
      const auto& [id, x] = *all->begin();
      out_.answers.push_back(
        {id, all == &claiming_
               ? admission(x.pass)
               : room_decision{.ticket = x.is_ticket_new ? x.ticket : std::string{}}});
    }
}

room_desk::output room_desk::tick(const room_moment& at) {
  end_overdue(at.now);
  const auto read_at = asking_.empty() ? poll_at_ : pause_until_;
  if (!is_busy_ && read_at <= at.now) {
    is_busy_ = out_.read = true;
    ids_before_read_ = next_id_;
  }
  out_.wake_at = is_busy_ ? time_point::max() : read_at;
  for (const auto* all : {&asking_, &numbering_, &claiming_})
    if (!all->empty())
      out_.wake_at = std::min(out_.wake_at, all->begin()->second.deadline);
  return std::exchange(out_, {});
}

// -- the record

void room_desk::take_record(std::uint64_t version, room_line x) {
  version_ = version;
  stored_ = std::move(x);
  present_ = stored_;
  key_ = room_key(cluster_key_, stored_.secret);
}

room_desk::output
room_desk::seen(std::uint64_t version, room_line x, const room_moment& at) {
  const auto is_same_room = x.secret == stored_.secret;
  const auto has_changed = is_same_room && version != version_;
  if (!is_same_room) {
    clock_ = {};
    yields_until_ = time_point::min();
    if (x.terms == room_terms{})
      x.written = at.wall;
  }
  if (has_changed && stored_.follows(rule_, at.wall) && !x.follows(rule_, at.wall))
    yields_until_ = at.now + rules_delay_max;
  if (!is_same_room || has_changed) {
    clock_.saw(x, has_changed && heard_at_ > at.now - 2 * record_age_max, at);
    take_record(version, std::move(x));
  }
  heard_at_ = at.now;
  for (auto i = asking_.begin(); i != asking_.end();) {
    const auto each = i++;
    const auto needs = settle(each->first, each->second, at);
    // A restore has taken the record back to before this ticket.
    const auto is_void = needs == need::newer_record && each->first < ids_before_read_;
    if (needs == need::nothing)
      asking_.erase(each);
    else if (needs == need::number || is_void)
      numbering_.insert(asking_.extract(each));
  }
  // A new version with an old time comes from a front whose time is behind.
  const auto is_old = (stored_.is_moving() || has_changed)
                      && clock_.time(at.now) - stored_.at > record_age_max;
  const auto needs_rule = at.now >= yields_until_ && !stored_.follows(rule_, at.wall);
  if (is_old || !numbering_.empty() || needs_rule)
    begin_write(at);
  else
    end_round(pause_after_read, at);
  return tick(at);
}

void room_desk::begin_write(const room_moment& at) {
  proposed_ = present_;
  proposed_.advance(clock_.time(at.now));
  proposed_.written = at.wall;
  if (at.now >= yields_until_)
    proposed_.follow(rule_, at.wall);
  proposed_.issue(numbering_.size());
  out_.put = write{proposed_, version_};
}

room_desk::output room_desk::written(std::uint64_t version, const room_moment& at) {
  auto number = stored_.issued;
  take_record(version, std::move(proposed_));
  clock_.wrote();
  heard_at_ = at.now;
  for (auto& [id, x] : std::exchange(numbering_, {})) {
    x.ticket = signed_ticket({++number}, key_);
    x.is_ticket_new = true;
    if (settle(id, x, at) != need::nothing)
      asking_.emplace(id, std::move(x));
  }
  end_round(pause_after_write, at);
  return tick(at);
}

room_desk::output room_desk::lost(const room_moment& at) {
  end_round(random_.between(duration{0}, pause_after_conflict_max), at);
  poll_at_ = pause_until_;
  return tick(at);
}

room_desk::output room_desk::failed(const room_moment& at) {
  end_round(pause_after_failure, at);
  return tick(at);
}

void room_desk::end_round(duration pause, const room_moment& at) {
  asking_.merge(numbering_);
  is_busy_ = false;
  pause_until_ = at.now + pause;
  poll_at_ = at.now + record_poll_interval;
}

} // namespace troupe::router
