#include "router/redis/values/database_statistics.hpp"

namespace troupe::router::redis {

namespace {

using shared_counts = std::array<std::atomic<std::uint64_t>, 4>;

void add_shared_counts(key_counts& sum, const shared_counts& x) {
  sum.hits += x[0];
  sum.misses += x[1];
  sum.expired += x[2];
  sum.evicted += x[3];
}

void add_unless_zero(std::atomic<std::uint64_t>& to, std::uint64_t count) {
  if (count != 0)
    to.fetch_add(count, std::memory_order_relaxed);
}

std::size_t number_of_counting_thread() {
  static auto next = std::atomic<std::size_t>{0};
  thread_local auto number = std::size_t{0};
  if (number == 0)
    number = ++next;
  return number;
}

} // namespace

void database_statistics::add(std::uint32_t database, const key_counts& x) {
  auto& to = database == 0 ? spread_[number_of_counting_thread() % spread_.size()].counts
                           : others_.at(database);
  add_unless_zero(to[0], x.hits);
  add_unless_zero(to[1], x.misses);
  add_unless_zero(to[2], x.expired);
  add_unless_zero(to[3], x.evicted);
}

key_counts database_statistics::of(std::uint32_t database) const {
  auto result = key_counts{};
  add_shared_counts(result, others_.at(database));
  if (database == 0)
    for (const auto& x : spread_)
      add_shared_counts(result, x.counts);
  return result;
}

key_counts database_statistics::total() const {
  auto result = of(0);
  for (const auto& x : others_)
    add_shared_counts(result, x);
  return result;
}

void database_statistics::reset() {
  for (auto& x : spread_)
    for (auto& count : x.counts)
      count = 0;
  for (auto& x : others_)
    for (auto& count : x)
      count = 0;
}

} // namespace troupe::router::redis
