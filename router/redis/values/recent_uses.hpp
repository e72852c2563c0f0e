/// Remembers when and how often Redis keys were used on this node, for LRU and LFU eviction.
/// Reads store nothing, so this table is their only trace. It has a fixed size, and a key displaces
/// another on a hash collision. Time is the *version* (sequence number) of the last write to the
/// database, so that it can be compared with the versions of stored keys.
/// Thread-safe; of two concurrent changes, one may be lost. Memory: 8 MiB, from the first use on.
#pragma once

#include "router/redis/values/database.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string_view>

namespace troupe::router::redis {

struct key_use {
  std::uint64_t version = 0; ///< The time of the key's last use; 0: unknown.
  std::uint8_t count = 0;    ///< The number of uses, up to 255.
};

class recent_uses {
public:
  /// Advances the database's clock to the `version` of its last write.
  /// @pre `database` is below `database_id_end`, here and below.
  void version_is(std::uint32_t database, std::uint64_t version);
  /// Records a use of the key.
  void add(std::uint32_t database, std::string_view key);
  [[nodiscard]] key_use of(std::uint32_t database, std::string_view key);

  /// Lowers the count of a key by an eighth, so that earlier uses matter less and less.
  void age(std::uint32_t database, std::string_view key);

private:
  static constexpr auto cell_count = std::size_t{1} << 20;

  struct table {
    std::array<std::atomic<std::uint64_t>, database_id_end> versions{};
    std::array<std::atomic<std::uint64_t>, cell_count> cells{};
  };

  struct place {
    std::atomic<std::uint64_t>* cell;
    std::uint64_t mark; // Further bits of the key's hash.

    /// Returns the content of the cell, or that for a key without uses.
    [[nodiscard]] std::uint64_t read() const;
  };

  [[nodiscard]] table& all();
  [[nodiscard]] place place_of(std::uint32_t database, std::string_view key);

  std::once_flag made_;
  std::unique_ptr<table> table_;
};

} // namespace troupe::router::redis
