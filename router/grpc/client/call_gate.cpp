#include "router/grpc/client/call_gate.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router::grpc {

namespace {

constexpr auto gate_period = duration{std::chrono::seconds{1}};
constexpr auto gate_limit_min = std::size_t{2}; // One call runs while the next arrives.
constexpr auto collapse_timeouts_min = std::size_t{4};
constexpr auto calm_periods_max = 10;

bool shows_collapse(const auto& period) {
  return period.timeouts >= collapse_timeouts_min && period.timeouts > period.answers
         && !period.has_quick_answer;
}

} // namespace

bool call_gate::enter() {
  if (!has_room() || !waiting_.empty())
    return false;
  count();
  return true;
}

void call_gate::count() { period_.peak = std::max(period_.peak, ++under_way_); }

error call_gate::wait(wait_terms terms, backlog::continuation then, time_point now) {
  terms.usual = usual_.value();
  return waiting_.add(terms, std::move(then), now);
}

void call_gate::ended(time_point sent_at, time_point deadline, time_point now) {
  const auto took = now - sent_at;
  const auto allowed = deadline - sent_at;
  // Until there is a limit, the server gets more and more calls that it will run in vain.
  const auto is_urgent = !limit_ && shows_collapse(period_);
  if (now - period_.since >= (is_urgent ? gate_period / 2 : gate_period))
    end_period(now);
  usual_.add(took);
  // The server may notice the deadline first.
  if (took >= allowed - allowed / 20) {
    ++period_.timeouts;
    if (limit_ && period_.timeouts > period_.answers && !period_.has_quick_answer)
      limit_ = std::max(gate_limit_min, *limit_ - 1);
  } else {
    ++period_.answers;
    period_.answers_time += took;
    period_.has_quick_answer = period_.has_quick_answer || took < allowed / 4;
    if (!has_room() && took < allowed / 4)
      ++*limit_;
  }
  withdrawn(now);
}

void call_gate::withdrawn(time_point now) {
  --under_way_;
  if (std::exchange(is_releasing_, true))
    return;
  while (has_room() && !waiting_.empty()) {
    const auto next = waiting_.take(now);
    if (!next.why)
      count();
    next.then(next.why);
  }
  is_releasing_ = false;
}

void call_gate::tick(time_point now) {
  for (const auto& x : waiting_.take_overdue(now))
    x.then(x.why);
}

void call_gate::end_period(time_point now) {
  const auto last = std::exchange(period_, {.since = now, .peak = under_way_});
  if (!limit_)
    best_mean_.reset();
  const auto is_healthy = limit_ && 8 * last.timeouts <= last.answers;
  const auto is_calm = is_healthy && last.peak < *limit_;
  calm_periods_ = is_calm ? calm_periods_ + 1 : 0;
  if (shows_collapse(last))
    limit_
      = std::max(gate_limit_min, std::min(limit_.value_or(last.peak), last.peak) / 2);
  else if (calm_periods_ >= calm_periods_max)
    limit_.reset();
  else if (is_healthy && !is_calm && is_as_quick_as_ever(last))
    *limit_ *= 2;
}

// A method that is slow by nature takes no longer when it gets more calls at once.
bool call_gate::is_as_quick_as_ever(const period& x) {
  if (x.answers == 0)
    return false;
  const auto mean = x.answers_time / static_cast<duration::rep>(x.answers);
  // The best time fades, because the method may have become slower for good.
  best_mean_ = std::min(mean, best_mean_.value_or(mean) * 101 / 100);
  return mean <= *best_mean_ * 5 / 4;
}

} // namespace troupe::router::grpc
