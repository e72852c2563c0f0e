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
  for (const auto& x : clocks_)
    if (const auto clock = x.lock()) {
      const auto time = (*clock)->wall_time();
      latest_time_ = std::max(latest_time_, time);
      if (std::chrono::abs(time - right_time) > right_clock_offset_max)
        last_wrong_clock_ = now();
    }
}

bool witness::is_ahead(wall_point x) const {
  return x > on_->wall_time() + right_clock_offset_max;
}

void witness::ran(std::uint64_t id) {
  on_->note("runs", std::to_string(id));
  first_runs_.emplace(id, now());
  last_activity_ = now();
}

void witness::ticked(std::uint64_t id) {
  if (have_faults_ended && ++late_tick_counts_[id] <= active_ticks_max)
    last_activity_ = now();
}

bool witness::may_have_expired(std::uint64_t id) const {
  const auto* first = find_or_null(first_runs_, id);
  return first != nullptr && *first <= last_wrong_clock_;
}

} // namespace troupe::ledger
