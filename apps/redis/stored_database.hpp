/// Reads the keys of a database from the copy of a shard, in bounded memory.
#pragma once

#include "actors/base/error.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstdint>
#include <functional>
#include <string_view>

namespace troupe::apps::redis {

/// The share of one slot in a database.
struct stored_database {
  const storage::row_view* stored = nullptr;
  slot in;
  std::uint32_t id = 0;
  std::uint64_t time_ms = 0; ///< Keys that have expired by then are absent.

  /// The result keeps all that it has read, so take a new one for each part of a value.
  [[nodiscard]] router::redis::live_rows rows() const {
    return {*stored, in, time_ms, {}, {.id = id}};
  }

  using key_visitor = std::function<error(std::string_view, const storage::row_ref&)>;

  /// Passes the keys that a client would see to `each`, until that returns an error.
  [[nodiscard]] error for_each_key(const key_visitor& each) const;
};

} // namespace troupe::apps::redis
