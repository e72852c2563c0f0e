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

/// A summary of one key in the source, which is an RDB file or a running Redis.
struct source_value {
  std::string key;
  std::uint64_t expire_at_ms = 0; ///< Unix time; 0: never.
  /// False: compare only whether the key expires, not when.
  bool has_exact_expiry = true;
  /// `unknown` if there is no such key.
  router::redis::value_type type = router::redis::value_type::unknown;
  router::redis::value_digest digest{};

  /// Adds an element of the value to `digest`. Returns true, to serve as an `item_sink`.
  bool add(const router::redis::value_item& x);
};

struct comparison_result {
  bool exists = false;           ///< In the cluster.
  std::string_view difference{}; ///< Such as "has another type"; empty if equal.
};

/// Compares each value with its key in the cluster's database `in`, which it reads through `send`.
/// A missing key is no difference if it expires by about `now_ms`.
[[nodiscard]] expected<std::vector<comparison_result>> compare_values(
  const call_sender& send, const target_database& in,
  std::span<const source_value> values, std::int64_t now_ms);

/// Counts differences, and keeps the first ones.
class differences {
public:
  /// Counts a key as compared. `what` describes its difference, and is empty if there is none.
  void add(const database_name& in, std::string_view key, std::string_view what);

  /// Counts as differences `count` keys that only the cluster has, and whose names are not known.
  void add_unnamed(const database_name& in, std::uint64_t count);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::uint64_t compared_count() const { return compared_count_; }

  /// Returns ec::wrong_state, listing the first differences, or no error if all keys were equal.
  [[nodiscard]] error verdict() const;

private:
  void note(std::string line);

  std::uint64_t count_ = 0;
  std::uint64_t compared_count_ = 0;
  std::vector<std::string> first_ones_;
};

} // namespace troupe::apps::redis
