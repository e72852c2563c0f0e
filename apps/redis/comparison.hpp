/// Verifies a Redis import: compares the digests of the source's values with those in the cluster.
#pragma once

#include "apps/redis/target.hpp"
#include "router/redis/rdb/value_item.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::redis {

struct source_value {
  std::string key;
  std::uint64_t expire_at_ms = 0;
  bool has_exact_expiry = true; ///< Else it only counts whether there is one.
  router::redis::value_type type
    = router::redis::value_type::unknown; ///< Unknown: there is no such key.
  router::redis::value_digest digest{};

  /// A `router::redis::item_sink`.
  bool add(const router::redis::value_item& x);
};

struct comparison_result {
  bool exists = false;           ///< In the cluster.
  std::string_view difference{}; ///< Empty if there is none.
};

/// A key that the cluster lacks is no difference if it expires at about `now_ms` or before.
[[nodiscard]] expected<std::vector<comparison_result>> compare_values(
  const call_sender& send, const target_database& in,
  std::span<const source_value> values, std::int64_t now_ms);

/// Counts differences, and keeps the first ones.
class differences {
public:
  /// Counts a key as compared. `what` is empty if it is equal.
  void add(const database_name& in, std::string_view key, std::string_view what);

  /// For keys that only the cluster has, and whose names are not known.
  void add_unnamed(const database_name& in, std::uint64_t count);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::uint64_t compared_count() const { return compared_count_; }

  /// None if there are none; else ec::corrupt, with the first ones.
  [[nodiscard]] error verdict() const;

private:
  void note(std::string line);

  std::uint64_t count_ = 0;
  std::uint64_t compared_count_ = 0;
  std::vector<std::string> first_ones_;
};

} // namespace troupe::apps::redis
