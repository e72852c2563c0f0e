#include "router/balance/retry_budget.hpp"

#include "actors/base/assert.hpp"

#include <chrono>

namespace troupe::router {

namespace {

constexpr auto one_retry = std::int64_t{1'000'000};
// Counts from 1, so that nothing has been taken in the initial second.
std::uint64_t second_of(time_point now) {
  const auto age = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  return static_cast<std::uint64_t>(age.count()) + 1;
}

constexpr auto count_bits = 24;

// Retries taken in the second of `now`.
std::uint64_t taken(std::uint64_t this_second, time_point now) {
  return this_second >> count_bits == second_of(now)
           ? this_second & ((1U << count_bits) - 1)
           : 0;
}

} // namespace

const std::vector<config_key>& retry_budget_config::keys() {
  using c = retry_budget_config;
  constexpr auto key = config_section<c>{"retries"};
  static const auto result = std::vector{
    key(
      "ratio", &c::ratio, {0, 100},
      "Retries allowed for each call to a service, from all callers on a node together. "
      "Larger hides more failures, smaller adds less load to overloaded providers."),
    key(
      "per_second", &c::per_second, {0, 1'000'000},
      "Retries allowed in each second in any case, for services with few calls."),
    key(
      "saved_max", &c::saved_max, {1, 1'000'000},
      "Unused retries that are kept for later. Larger lets more calls fail at once.")};
  return result;
}

retry_budget::retry_budget(retry_budget_config config)
    : config_{config}, earned_each_{static_cast<std::int64_t>(config.ratio * one_retry)},
      saved_max_{config.saved_max * one_retry} {
  TROUPE_ASSERT(!validate_config(config_));
}

// Once the savings are full, callers only read them.
void retry_budget::request_sent() {
  if (saved_.load(std::memory_order_relaxed) < saved_max_)
    saved_.fetch_add(earned_each_, std::memory_order_relaxed);
}

bool retry_budget::allows(time_point now) const {
  return taken(this_second_.load(std::memory_order_relaxed), now) < config_.per_second
         || saved_.load(std::memory_order_relaxed) >= one_retry;
}

// The retries of this second come first, since they cannot be saved.
bool retry_budget::take(time_point now) {
  auto known = this_second_.load(std::memory_order_relaxed);
  while (taken(known, now) < config_.per_second) {
    const auto next = (second_of(now) << count_bits) | (taken(known, now) + 1);
    if (this_second_.compare_exchange_weak(known, next))
      return true;
  }
  auto saved = saved_.load(std::memory_order_relaxed);
  while (saved >= one_retry)
    if (saved_.compare_exchange_weak(saved, saved - one_retry))
      return true;
  return false;
}

} // namespace troupe::router
