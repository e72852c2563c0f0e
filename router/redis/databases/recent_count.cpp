#include "router/redis/databases/recent_count.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::redis {

namespace {

constexpr auto pause_per_counting_time = 19;
constexpr auto pause_after_failed_count = duration{std::chrono::seconds{1}};

} // namespace

bool recent_count::ask(time_point now, receiver to) {
  const auto begins = !counting_since_ && now >= next_count_at_;
  if (begins)
    counting_since_ = now;
  if (counting_since_ && now < *counting_since_ + timeout)
    waiting_.push_back(std::move(to));
  else
    to(sizes_);
  return begins;
}

void recent_count::counted(time_point now, const expected<database_sizes>& result) {
  const auto took = now - counting_since_.value_or(now);
  counting_since_.reset();
  auto pause
    = result ? duration{pause_per_counting_time * took} : pause_after_failed_count;
  // A slow count that has found nothing has usually waited for an election.
  if (result && !has_keys(*result))
    pause = std::min(pause, pause_after_failed_count);
  next_count_at_ = now + pause;
  if (result)
    sizes_ = *result;
  answer_all();
}

void recent_count::tick(time_point now) {
  if (counting_since_ && now >= *counting_since_ + timeout)
    answer_all();
}

void recent_count::answer_all() {
  for (const auto& to : std::exchange(waiting_, {}))
    to(sizes_);
}

} // namespace troupe::router::redis
