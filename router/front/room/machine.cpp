#include "router/front/room/machine.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

using namespace std::chrono_literals;

// The passes of `admit_alone` get random numbers from here on. A line never counts so far, so
// they cannot be mistaken for its places.
constexpr auto lone_number_min = std::uint64_t{1} << 53;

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

room_machine::room_machine(room_rule rule, random_source random)
    : rule_{std::move(rule)}, random_{random} {}

void room_machine::rule_is(const room_rule& x) {
  if (std::exchange(rule_, x) != x)
    yields_until_ = time_point::min();
}

void room_machine::cluster_key_is(const sip_key& x) {
  cluster_key_ = x;
  key_ = room_key(cluster_key_, stored_.secret);
}

const room_line* room_machine::line(time_point now) {
  if (stored_.terms == room_terms{})
    return nullptr;
  present_.advance(clock_.time(now));
  return &present_;
}

// -- decisions

room_machine::judgement
room_machine::judge(const room_visitor& x, bool is_ticket_new, const room_moment& at) {
  if (recalled_start_)
    present_.at = at.now - *recalled_start_;
  const auto ticket = recalled_start_ || line(at.now) != nullptr
                        ? read_ticket(x.ticket, key_)
                        : std::nullopt;
  if (!ticket || (recalled_start_ && !ticket->is_pass()))
    return {need::number};
  const auto is_pass = ticket->is_pass();
  if (!is_pass && ticket->number > present_.issued)
    return {need::newer_record};
  const auto place = is_pass ? ticket->number : present_.place_of(ticket->number, key_);
  if (!is_pass && place > present_.serving)
    return judge_waiting(place, at);
  const auto has_ended
    = is_pass ? ticket->ends <= present_.at : place <= present_.expired;
  if (has_ended || std::ranges::binary_search(present_.revoked, place))
    return {need::number};
  if (!is_ticket_new && place < lone_number_min)
    returns_.came_back(place, present_);
  // The end follows from the turn, so a ticket that is shown again gains nothing.
  return judge_pass(
    is_pass ? *ticket : room_ticket{place, present_.end_of_pass(place)}, !is_pass,
    x.session);
}

room_machine::judgement
room_machine::judge_waiting(std::uint64_t place, const room_moment& at) const {
  if (!present_.is_closed) {
    const auto seconds = present_.seconds_until(place);
    if (clock_.may_have_missed(seconds, at.now))
      return {need::exact_time};
    return {
      .decision = {room_outcome::waiting, {}, place, place - present_.serving, seconds}};
  }
  if (!present_.is_early(rule_, at.wall))
    return {need::opening};
  const auto wait = std::chrono::duration<double>{*rule_.opens - at.wall};
  return {.decision = {.outcome = room_outcome::early, .wait_seconds = wait.count()}};
}

room_machine::judgement room_machine::judge_pass(
  const room_ticket& pass, bool is_new, std::string_view session) const {
  if (!session.empty() && session_mark(session, key_) != pass.session)
    return {.needs = need::claim, .pass = pass};
  return {
    .decision
    = is_new ? admission(pass) : room_decision{room_outcome::passed, {}, pass.number}};
}

room_decision room_machine::admission(const room_ticket& pass) const {
  return {room_outcome::admitted, signed_ticket(pass, key_), pass.number};
}

std::optional<room_decision>
room_machine::decide(const room_visitor& x, const room_moment& at) {
  auto found = judge(x, false, at);
  if (found.needs == need::nothing)
    return std::move(found.decision);
  // During an outage, held requests would only use up connections. Claims need other shards.
  if (heard_at_ && at.now >= cut_off_at_ && found.needs != need::claim)
    return decide_alone(found.needs, at);
  return std::nullopt;
}

/// Nobody gets in before the opening, or before a number that this front knows.
room_decision room_machine::decide_alone(need needs, const room_moment& at) {
  if (
    needs != need::number || !rule_.admit_alone || line(at.now) == nullptr
    || present_.is_early(rule_, at.wall) || present_.waiting() > 0)
    return {};
  alone_.terms = {rule_.admit_alone->interval(), 0, rule_.stay};
  alone_.advance(present_.at);
  if (
    alone_.due > alone_.at
    || (rule_.active_max != 0 && present_.active() + alone_.active() >= rule_.active_max))
    return {};
  const auto ends = alone_.end_of_pass(alone_.issue(1));
  return admission({lone_number_min + random_.below(lone_number_min), ends});
}

// -- held requests

std::optional<std::uint64_t>
room_machine::hold(const room_visitor& x, const room_moment& at) {
  if (asking_.size() + numbering_.size() + claiming_.size() >= held_count_max)
    return std::nullopt;
  const auto id = next_id_++;
  auto request
    = held_request{std::string{x.ticket}, std::string{x.session}, at.now + hold_max};
  if (settle(id, request, at) != need::nothing)
    asking_.emplace(id, std::move(request));
  return id;
}

room_machine::need
room_machine::settle(std::uint64_t id, held_request& x, const room_moment& at) {
  auto found = judge({x.ticket, x.session}, x.is_ticket_new, at);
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

room_machine::output
room_machine::claimed(std::uint64_t request, claim_result result, const room_moment& at) {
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
void room_machine::end_overdue(const room_moment& at) {
  for (auto* all : {&asking_, &numbering_, &claiming_})
    for (; !all->empty() && all->begin()->second.deadline <= at.now;
         all->erase(all->begin())) {
      const auto& [id, x] = *all->begin();
      auto decision = room_decision{.ticket = x.is_ticket_new ? x.ticket : std::string{}};
      if (all == &claiming_)
        decision = admission(x.pass);
      else if (x.ticket.empty())
        decision = decide_alone(need::number, at);
      out_.answers.push_back({id, std::move(decision)});
    }
}

room_machine::output room_machine::tick(const room_moment& at) {
  end_overdue(at);
  const auto read_at = asking_.empty() ? poll_at_ : pause_until_;
  if (!is_busy_ && read_at <= at.now) {
    is_busy_ = out_.read = true;
    ids_before_read_ = next_id_;
    cut_off_at_ = std::min(cut_off_at_, at.now + hold_max);
  }
  out_.wake_at = is_busy_ ? time_point::max() : read_at;
  for (const auto* all : {&asking_, &numbering_, &claiming_})
    if (!all->empty())
      out_.wake_at = std::min(out_.wake_at, all->begin()->second.deadline);
  return std::exchange(out_, {});
}

// -- the record

void room_machine::take_record(std::uint64_t version, room_line x) {
  recalled_start_.reset();
  version_ = version;
  stored_ = std::move(x);
  present_ = stored_;
  key_ = room_key(cluster_key_, stored_.secret);
}

void room_machine::take_read(std::uint64_t version, room_line x, const room_moment& at) {
  const auto is_same_room = x.secret == stored_.secret;
  const auto has_changed = is_same_room && version != version_;
  const auto gap = is_same_room && heard_at_ ? at.now - *heard_at_ : duration::max();
  // A restore takes the numbers back.
  if (gap > hold_max || x.issued < stored_.issued)
    returns_.restart();
  if (!is_same_room) {
    alone_ = {};
    clock_ = {};
    yields_until_ = time_point::min();
    if (x.terms == room_terms{})
      x.written = at.wall;
  }
  if (has_changed && stored_.follows(rule_, at.wall) && !x.follows(rule_, at.wall))
    yields_until_ = at.now + rules_delay_max;
  if (!is_same_room || has_changed) {
    clock_.saw(x, gap, at);
    take_record(version, std::move(x));
  }
  heard_at_ = at.now;
  cut_off_at_ = time_point::max();
  if (line(at.now) != nullptr && !present_.is_moving())
    clock_.rests();
}

room_machine::output
room_machine::seen(std::uint64_t version, room_line x, const room_moment& at) {
  const auto has_changed = x.secret == stored_.secret && version != version_;
  take_read(version, std::move(x), at);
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
                      && clock_.time(at.now) - stored_.at > room_clock::record_age_max;
  const auto needs_rule = at.now >= yields_until_ && !stored_.follows(rule_, at.wall);
  returns_.saw(present_, at.now, rule_.return_within);
  if (is_old || !numbering_.empty() || needs_rule || returns_.changes(present_))
    begin_write(at);
  else
    end_round(pause_after_read, at);
  return tick(at);
}

room_machine::output
room_machine::recalled(room_line x, const sip_key& cluster_key, const room_moment& at) {
  if (heard_at_)
    return tick(at);
  const auto start = at.now - x.at - std::max(at.wall - x.written, duration{0});
  recalled_start_ = std::min(recalled_start_.value_or(start), start);
  key_ = room_key(cluster_key, x.secret);
  present_ = std::move(x);
  for (auto i = asking_.begin(); i != asking_.end();)
    i = settle(i->first, i->second, at) == need::nothing ? asking_.erase(i)
                                                         : std::next(i);
  return tick(at);
}

void room_machine::begin_write(const room_moment& at) {
  proposed_ = present_;
  proposed_.advance(clock_.time(at.now));
  proposed_.written = at.wall;
  if (at.now >= yields_until_)
    proposed_.follow(rule_, at.wall);
  proposed_.issue(numbering_.size());
  returns_.apply(proposed_);
  out_.put = write{proposed_, version_};
}

room_machine::output room_machine::written(std::uint64_t version, const room_moment& at) {
  auto number = stored_.issued;
  take_record(version, std::move(proposed_));
  clock_.wrote(stored_);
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

room_machine::output room_machine::lost(const room_moment& at) {
  end_round(random_.between(duration{0}, pause_after_conflict_max), at);
  poll_at_ = pause_until_;
  return tick(at);
}

room_machine::output room_machine::failed(const room_moment& at) {
  end_round(pause_after_failure, at);
  poll_at_ = pause_until_;
  return tick(at);
}

void room_machine::end_round(duration pause, const room_moment& at) {
  asking_.merge(numbering_);
  is_busy_ = false;
  pause_until_ = at.now + pause;
  poll_at_ = at.now + room_clock::poll_interval;
}

} // namespace troupe::router::front
