#include "router/front/room/line.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

// An empty room saves up the calls of this long.
constexpr auto saved_time_max = duration{std::chrono::seconds{1}};

// A pass lasts up to this fraction of `stay` longer, so that the record stays small.
constexpr auto batches_per_stay = 64;

duration pass_end(duration turn, const room_terms& terms) {
  const auto grain = terms.stay / batches_per_stay;
  return (turn + terms.stay + grain - duration{1}) / grain * grain;
}

/// The generic cell rate algorithm (ITU-T I.371).
duration next_due(const room_line& x) {
  return std::max(x.due, x.at - std::max(saved_time_max - x.terms.interval, duration{0}));
}

void end_passes(room_line& x) {
  while (!x.batches.empty() && x.batches.front().ends <= x.at) {
    x.expired = x.batches.front().last;
    x.batches.erase(x.batches.begin());
    for (auto* places : {&x.unseen, &x.revoked})
      places->erase(places->begin(), std::ranges::upper_bound(*places, x.expired));
  }
  // A later draw may have moved the places of an earlier one, so they end together.
  if (!x.draws.empty() && x.draws.back().last <= x.expired)
    x.draws.clear();
}

void call_next(room_line& x) {
  x.due = next_due(x) + x.terms.interval;
  const auto batch = room_batch{++x.serving, pass_end(x.at, x.terms)};
  if (
    x.batches.empty()
    || (x.batches.back().ends < batch.ends && x.batches.size() < room_line::batches_max))
    x.batches.push_back(batch);
  else
    x.batches.back() = batch;
  if (
    x.terms.active_max != 0 && x.unseen.size() + x.revoked.size() < room_line::absent_max)
    x.unseen.push_back(x.serving);
}

/// The place of the active pass with this rank, where 1 is the oldest.
std::uint64_t active_place(const room_line& x, std::uint64_t rank) {
  const auto is_before = [&](const std::uint64_t& place) {
    return place - static_cast<std::uint64_t>(&place - x.revoked.data())
           <= x.expired + rank;
  };
  const auto skipped
    = std::ranges::partition_point(x.revoked, is_before) - x.revoked.begin();
  return x.expired + rank + static_cast<std::uint64_t>(skipped);
}

/// A permutation that nobody can predict without the key: a Feistel network, repeated until its
/// result is in the range. Source: Black, Rogaway, "Ciphers with Arbitrary Finite Domains", 2002.
std::uint64_t
drawn_place(std::uint64_t place, const room_draw& draw, const sip_key& key) {
  const auto highest = draw.last - draw.first;
  const auto half = std::max(static_cast<unsigned>(std::bit_width(highest) + 1) / 2, 4U);
  const auto mask = (std::uint64_t{1} << half) - 1;
  auto x = place - draw.first;
  do {
    auto left = x >> half;
    auto right = x & mask;
    for (auto round = 0; round < 6; ++round) {
      const auto text
        = fmt::format("draw {} {} {} {}", draw.first, draw.last, round, right);
      left = std::exchange(right, left ^ (sip_hash(key, text) & mask));
    }
    x = left << half | right;
  } while (x > highest);
  return draw.first + x;
}

double as_seconds(duration x) { return std::chrono::duration<double>{x}.count(); }

} // namespace

room_terms terms_of(const room_rule& x) {
  return {x.admit.interval(), x.active_max, x.stay};
}

void room_line::advance(duration time) {
  while (is_moving()) {
    const auto was_full = is_full();
    const auto next = std::max(at, was_full ? batches.front().ends : due);
    if (next > std::max(at, time))
      break;
    at = next;
    end_passes(*this);
    if (!was_full)
      call_next(*this);
  }
  at = std::max(at, time);
  end_passes(*this);
}

bool room_line::is_early(const room_rule& rule, wall_point wall) const {
  return rule.opens && wall < *rule.opens && opened != rule.opens;
}

bool room_line::follows(const room_rule& rule, wall_point wall) const {
  return terms == terms_of(rule) && is_closed == is_early(rule, wall);
}

void room_line::follow(const room_rule& rule, wall_point wall) {
  if (std::exchange(terms, terms_of(rule)) != terms_of(rule)) {
    due = std::min(due, at + terms.interval);
    for (auto& x : batches)
      x.ends = std::min(x.ends, pass_end(at, terms));
  }
  const auto was_closed = std::exchange(is_closed, is_early(rule, wall));
  if (!is_closed && rule.opens)
    opened = rule.opens;
  if (was_closed && !is_closed && waiting() > 1 && draws.size() < draws_max)
    draws.push_back({serving + 1, issued});
  written = wall;
  advance(at);
}

std::uint64_t room_line::issue(std::uint64_t count) {
  const auto first = issued + 1;
  issued += count;
  advance(at);
  return first;
}

bool room_line::can_revoke(std::uint64_t last) const {
  return is_moving() && is_full() && !unseen.empty() && unseen.front() <= last;
}

void room_line::revoke(std::uint64_t last) {
  if (!can_revoke(last))
    return;
  const auto count = std::min(
    std::ranges::upper_bound(unseen, last) - unseen.begin(),
    static_cast<std::ptrdiff_t>(waiting()));
  revoked.insert(revoked.end(), unseen.begin(), unseen.begin() + count);
  unseen.erase(unseen.begin(), unseen.begin() + count);
  advance(at);
}

std::uint64_t room_line::place_of(std::uint64_t number, const sip_key& key) const {
  for (const auto& x : draws)
    if (x.first <= number && number <= x.last)
      number = drawn_place(number, x, key);
  return number;
}

duration room_line::end_of_pass(std::uint64_t place) const {
  return std::ranges::lower_bound(batches, place, {}, &room_batch::last)->ends;
}

double room_line::seconds_until(std::uint64_t place) const {
  const auto before = place - serving - 1;
  const auto by_rate = as_seconds(next_due(*this) - at)
                       + static_cast<double>(before) * as_seconds(terms.interval);
  auto by_passes = 0.0;
  if (terms.active_max != 0) {
    // Each place waits for the end of the pass that is `active_max` passes before it.
    const auto rounds = before / terms.active_max;
    const auto distance = (rounds + 1) * terms.active_max;
    by_passes = static_cast<double>(rounds) * as_seconds(terms.stay);
    if (const auto rank = active() + before + 1; rank > distance)
      by_passes += as_seconds(end_of_pass(active_place(*this, rank - distance)) - at);
  }
  return std::max(by_rate, by_passes);
}

} // namespace troupe::router::front
