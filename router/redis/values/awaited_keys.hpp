/// A lock-free counting filter of the keys that blocked Redis clients wait for, as in BLPOP.
/// Commands on other keys then skip the lock of the wait queues. Thread-safe.
#pragma once

#include "router/redis/values/database.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

namespace troupe::router::redis {

class awaited_keys {
public:
  /// Adds `count` to the key's counter. A negative count undoes an earlier call.
  void add(std::uint32_t database, std::string_view key, int count) {
    by_key_.at(index_of(database, key)) += count;
    by_database_.at(database % database_id_end) += count;
  }

  [[nodiscard]] bool has_any(std::uint32_t database) const {
    return by_database_.at(database % database_id_end) > 0;
  }

  /// Whether a client may wait for the key. False positives are possible.
  [[nodiscard]] bool may_have(std::uint32_t database, std::string_view key) const {
    return has_any(database) && by_key_.at(index_of(database, key)) > 0;
  }

  /// Whether a shard's master (leader) on this node is now waking blocked clients, one by one.
  [[nodiscard]] bool has_turns() const { return has_turns_; }
  void set_has_turns(bool x) { has_turns_ = x; }

private:
  static constexpr auto cell_count = std::size_t{16'384};

  [[nodiscard]] static std::size_t
  index_of(std::uint32_t database, std::string_view key) {
    return (std::hash<std::string_view>{}(key) + database) % cell_count;
  }

  std::array<std::atomic<int>, database_id_end> by_database_{};
  std::array<std::atomic<int>, cell_count> by_key_{};
  std::atomic<bool> has_turns_ = false;
};

} // namespace troupe::router::redis
