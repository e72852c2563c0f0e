#include "router/issuers/fetch_plan.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto retry_pause_max = duration{std::chrono::minutes{1}};
constexpr auto doublings_max = 16U;

} // namespace

void fetch_plan::sources_are(const std::vector<key_source>& sources) {
  auto next = std::map<std::string, entry>{};
  for (const auto& x : sources) {
    auto& made = next[x.url];
    const auto former = entries_.find(x.url);
    // With another issuer, the provider's configuration may fit now, or no longer.
    if (former != entries_.end() && former->second.source.issuer == x.issuer)
      made = former->second;
    made.source = x;
  }
  entries_ = std::move(next);
}

bool fetch_plan::key_missed(const std::string& url) {
  const auto found = entries_.find(url);
  return found != entries_.end() && !std::exchange(found->second.is_wanted, true);
}

time_point fetch_plan::due_of(const entry& x) const {
  if (!x.ended_at)
    return time_point::min();
  auto wait = interval_;
  if (x.is_wanted)
    wait = pause_;
  else if (x.failure_count > 0)
    wait = std::min<duration>(
      pause_ * (1U << std::min(x.failure_count - 1, doublings_max)),
      std::max(pause_, retry_pause_max));
  return *x.ended_at + std::min(wait, interval_);
}

std::optional<time_point> fetch_plan::next_due(time_point now) const {
  if (entries_.empty())
    return std::nullopt;
  auto first = time_point::max();
  for (const auto& each : entries_)
    first = std::min(first, due_of(each.second));
  return std::max(first, now);
}

std::optional<key_source> fetch_plan::take(time_point now) {
  entry* first = nullptr;
  for (auto& each : entries_)
    if (first == nullptr || due_of(each.second) < due_of(*first))
      first = &each.second;
  if (first == nullptr || due_of(*first) > now)
    return std::nullopt;
  first->is_wanted
    = false; // A key that is missed from now on may be newer than the answer.
  return first->source;
}

void fetch_plan::ended(const std::string& url, std::string problem, time_point now) {
  const auto found = entries_.find(url);
  if (found == entries_.end())
    return;
  auto& x = found->second;
  x.ended_at = now;
  x.failure_count = problem.empty() ? 0 : x.failure_count + 1;
  x.problem = std::move(problem);
}

std::vector<fetch_plan::failure> fetch_plan::failures() const {
  auto result = std::vector<failure>{};
  for (const auto& each : entries_)
    if (each.second.failure_count >= failures_for_alert)
      result.push_back({each.second.source, each.second.problem});
  return result;
}

} // namespace troupe::router
