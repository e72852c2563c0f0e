/// What a node remembers about the keys of one limit, in bounded memory.
///
/// A full table forgets the key that was not used for the longest time. To refuse new keys
/// instead would let one client with invented cookies lock out all new visitors.
///
/// Not thread-safe. Cost: O(1), and about 150 bytes for each key.
#pragma once

#include "actors/base/lru_map.hpp"
#include "actors/base/time.hpp"
#include "router/front/limits/protocol.hpp"

#include <cstddef>
#include <cstdint>

namespace troupe::router::front {

struct key_record {
  static constexpr auto long_ago = time_point{duration::min() / 2};

  limit_key key = 0;

  /// As the owner: when the key will have its whole burst again.
  time_point paid_until = long_ago;
  /// The same for the own share.
  time_point share_paid_until = long_ago;

  /// When the first of `tokens` becomes valid. Without tokens: the owner has none before.
  time_point next = long_ago;
  time_point asked_at = long_ago;
  std::uint64_t open_query = 0; ///< Its number, or 0.
  std::uint32_t tokens = 0;
  std::uint32_t unreported = 0; ///< Admitted from the own share.
  std::uint64_t seen = 0;       ///< Requests since `asked_at`.

  /// Whether a new record would admit no more than this one.
  [[nodiscard]] bool is_idle(time_point now) const;
};

class key_table {
public:
  /// @pre `size_max` > 0.
  explicit key_table(std::size_t size_max) : size_max_{size_max} {}

  /// Null if the key is unknown. Counts as a use.
  [[nodiscard]] key_record* find(limit_key key) { return records_.find(key); }

  /// Adds the key if it is unknown, which may end the records of other keys.
  [[nodiscard]] key_record& at(limit_key key, time_point now);

  [[nodiscard]] std::size_t size() const { return records_.size(); }

  /// How many records had to go before they were idle.
  [[nodiscard]] std::uint64_t forgotten_count() const { return forgotten_count_; }

private:
  std::size_t size_max_;
  lru_map<limit_key, key_record> records_;
  std::uint64_t forgotten_count_ = 0;
};

} // namespace troupe::router::front
