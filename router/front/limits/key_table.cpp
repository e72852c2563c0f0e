#include "router/front/limits/key_table.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router::front {

// The second lets a key that is in use keep its tokens, and an answer find its question.
bool key_record::is_idle(time_point now) const {
  return std::max(
           {paid_until, share_paid_until, next, asked_at + std::chrono::seconds{1}})
         <= now;
}

key_record& key_table::at(limit_key key, time_point now) {
  if (auto* known = find(key))
    return *known;
  // Two go for each that comes, so the table shrinks after a flood without a timer.
  for (auto i = 0; i < 2 && !records_.empty() && records_.oldest().second.is_idle(now);
       ++i)
    records_.erase_oldest();
  if (size() >= size_max_) {
    ++forgotten_count_;
    records_.erase_oldest();
  }
  return records_.put(key, {.key = key});
}

} // namespace troupe::router::front
