#include "router/redis/values/keyspace_counters.hpp"

namespace troupe::router {

keyspace_counters::keyspace_counters() {
  static auto last_instance = std::atomic<std::uint64_t>{0};
  instance_ = ++last_instance;
}

void keyspace_counters::add(std::uint32_t database, const keyspace_counts& x) {
  struct last_use {
    std::uint64_t instance;
    cells_by_id* own;
    std::uint32_t database;
    cells* found;
  };
  static thread_local auto last = last_use{};
  if (last.instance != instance_) {
    const auto lock = std::scoped_lock{mutex_};
    auto& own = threads_[std::this_thread::get_id()];
    last = {instance_, &own, database, &own[database]};
  } else if (last.database != database) {
    // Only this thread changes its map, so it may search without the lock.
    auto found = last.own->find(database);
    if (found == last.own->end()) {
      const auto lock = std::scoped_lock{mutex_};
      found = last.own->try_emplace(database).first;
    }
    last.database = database;
    last.found = &found->second;
  }
  last.found->hits.add(x.hits);
  last.found->misses.add(x.misses);
  if ((x.expired | x.evicted) != 0) {
    last.found->expired.add(x.expired);
    last.found->evicted.add(x.evicted);
  }
}

keyspace_counts_by_id keyspace_counters::totals() const {
  auto result = keyspace_counts_by_id{};
  const auto lock = std::scoped_lock{mutex_};
  for (const auto& [thread, own] : threads_)
    for (const auto& [id, x] : own)
      result[id]
        += {x.hits.value(), x.misses.value(), x.expired.value(), x.evicted.value()};
  return result;
}

} // namespace troupe::router
