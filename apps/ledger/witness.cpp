#include "apps/ledger/witness.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <chrono>
#include <string>

namespace troupe::ledger {

namespace {

// Right clocks differ by 2 s, and by their drift.
constexpr auto right_clock_offset_max = duration{std::chrono::seconds{8}};

// Recurring jobs never rest, so only their first runs after the faults count as activity.
constexpr auto active_ticks_max = 4;

// The node that fires a timer may have another clock than the one that has set it.
constexpr auto due_margin = duration{std::chrono::seconds{2}};

// Dead letters expire after 7 days, and a clock may be a day ahead.
constexpr auto dead_letters_kept_for = duration{std::chrono::days{5}};

// Recurring jobs run every second.
constexpr auto tick_gap_max = duration{std::chrono::milliseconds{2'500}};

} // namespace

witness::witness(lab::stage* on)
    : on_{on}, began_at_{on != nullptr ? on->wall_time() - on->now() : wall_point{}} {}

std::shared_ptr<const void> witness::watch(const actors::node_clock* clock) {
  auto result = std::make_shared<const actors::node_clock* const>(clock);
  std::erase_if(clocks_, [](const auto& x) { return x.expired(); });
  clocks_.emplace_back(result);
  return result;
}

void witness::read_clocks() {
  const auto right_time = on_->wall_time();
  const auto skipped = right_time - began_at_ - now();
  if (skipped - skipped_time_ > right_clock_offset_max) {
    skipped_time_ = skipped;
    last_wrong_clock_ = now();
  }
  auto latest = wall_point{};
  for (const auto& x : clocks_)
    if (const auto clock = x.lock()) {
      const auto time = (*clock)->wall_time();
      latest = std::max(latest, time);
      if (std::chrono::abs(time - right_time) > right_clock_offset_max)
        last_wrong_clock_ = now();
    }
  while (!peaks_.empty() && peaks_.rbegin()->second <= latest)
    peaks_.erase(peaks_.rbegin()->first);
  peaks_.emplace(now(), latest);
}

wall_point witness::latest_time_for(std::uint64_t id) const {
  const auto peak = peaks_.lower_bound(find_or(planned_at_, id, duration::min()));
  return peak != peaks_.end() ? peak->second : wall_point{};
}

wall_point witness::latest_time() const {
  return peaks_.empty() ? wall_point{} : peaks_.begin()->second;
}

bool witness::may_have_lost_dead_letters() const {
  return skipped_time_ >= dead_letters_kept_for;
}

void witness::planned(std::uint64_t id, duration delay) {
  planned_at_.emplace(id, now());
  read_clocks();
  last_activity_ = std::max(last_activity_, now() + delay + due_margin);
}

bool witness::is_ahead(wall_point x) const {
  return x > on_->wall_time() + right_clock_offset_max;
}

void witness::ran(std::uint64_t id) {
  on_->note("runs", std::to_string(id));
  first_runs_.emplace(id, now());
  last_activity_ = std::max(last_activity_, now());
}

duration witness::first_run(std::uint64_t id) const {
  return find_or(first_runs_, id, duration::max());
}

bool witness::still_ticks(std::uint64_t id) const {
  return find_or(last_ticks_, id, duration::min()) > now() - tick_gap_max;
}

void witness::ticked(std::uint64_t id) {
  last_ticks_[id] = now();
  if (have_faults_ended && ++late_tick_counts_[id] <= active_ticks_max)
    last_activity_ = std::max(last_activity_, now());
}

bool witness::may_have_expired(std::uint64_t id) const {
  const auto* first = find_or_null(first_runs_, id);
  return first != nullptr && *first <= last_wrong_clock_;
}

} // namespace troupe::ledger
