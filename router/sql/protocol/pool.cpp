#include "router/sql/protocol/pool.hpp"

#include "actors/base/containers.hpp"

#include <utility>

namespace troupe::sql {

void pool::add(std::uint64_t connection, std::string login) {
  if (all_.emplace(connection, entry{.login = std::move(login)}).second)
    ++used_;
}

void pool::remove(std::uint64_t connection) {
  const auto found = all_.find(connection);
  if (found == all_.end())
    return;
  busy(connection); // It does not count as idle any more.
  set_client(found->second, false);
  all_.erase(found);
}

void pool::set_client(entry& x, bool has_client) {
  if (x.has_client != has_client)
    used_ = has_client ? used_ + 1 : used_ - 1;
  x.has_client = has_client;
}

void pool::busy(std::uint64_t connection) {
  if (auto* found = find_or_null(all_, connection)) {
    if (found->idle_since != 0)
      --idle_;
    found->idle_since = 0;
    set_client(*found, true);
  }
}

void pool::idle(
  std::uint64_t connection, bool has_client, bool has_database, bool is_precious) {
  constexpr auto much_later = std::uint64_t{1} << 62;
  if (auto* found = find_or_null(all_, connection)) {
    if (found->idle_since == 0)
      ++idle_;
    found->idle_since = ++now_ + (is_precious ? much_later : 0);
    set_client(*found, has_client);
    found->has_database = has_database;
  }
}

bool pool::is_busy(std::uint64_t connection) const {
  const auto* found = find_or_null(all_, connection);
  return found != nullptr && found->idle_since == 0;
}

pool::choice pool::choose(std::string_view login, bool has_database) const {
  struct candidate {
    std::uint64_t connection = 0;
    std::uint64_t since = ~std::uint64_t{0};
    void offer(std::uint64_t other, std::uint64_t idle_since) {
      if (idle_since < since)
        *this = {other, idle_since};
    }
  };
  auto free = candidate{};
  auto fitting = candidate{};
  auto any = candidate{};
  for (const auto& [connection, x] : all_) {
    if (x.idle_since == 0)
      continue;
    any.offer(connection, x.idle_since);
    if (x.login != login || (x.has_database && !has_database))
      continue;
    fitting.offer(connection, x.idle_since);
    if (!x.has_client)
      free.offer(connection, x.idle_since);
  }
  if (free.connection != 0)
    return {advice::use, free.connection};
  if (all_.size() < max_)
    return {advice::open, 0};
  if (fitting.connection != 0)
    return {advice::use, fitting.connection};
  if (any.connection != 0)
    return {advice::replace, any.connection};
  return {};
}

} // namespace troupe::sql
