/// The journal of `mall sale` (the demo shop's load test), and the check that no order was lost and
/// no item oversold. The sale records every order that it sent as an `attempt`, whatever its
/// outcome. The check looks each up, in another process and through another node. Does no I/O.
#pragma once

#include "actors/base/error.hpp"
#include "apps/mall/stock.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::mall {

enum class attempt_result : std::uint8_t {
  acknowledged, ///< The buyer was told that it is reserved.
  refused,      ///< The buyer was told that it is sold out.
  unknown,      ///< The buyer was told nothing, or that it may have happened.
};

struct attempt {
  std::string item;
  std::string name; ///< The name of the order.
  mall::order what;
  attempt_result result = attempt_result::unknown;

  friend bool operator==(const attempt&, const attempt&) = default;
};

/// The initial stock of a sale, and the orders that it sent.
struct journal {
  std::map<std::string, std::uint64_t> stocked; ///< By item.
  std::vector<attempt> attempts;                ///< Each order once.

  friend bool operator==(const journal&, const journal&) = default;
};

/// Serialises `x`, with a line for each item and each attempt.
[[nodiscard]] std::string print(const journal& x);

/// Reads what `print` wrote; none when a line is anything else.
[[nodiscard]] std::optional<journal> parse_journal(std::string_view text);

/// The stocks (by item) and orders that were read back from the cluster after the sale.
struct findings {
  std::map<std::string, stock> stocks;
  /// By attempt, in the journal's order; none where there is no such order.
  std::vector<std::optional<mall::order>> orders;

  friend bool operator==(const findings&, const findings&) = default;
};

/// Calls `read` until it gets a consistent state. An unanswered order may still execute between the
/// read of the stock and the read of that order. Orders are never deleted, so two equal readings in
/// a row are consistent. Without unanswered orders, one reading suffices.
///
/// A failed reading is retried, because a shard may have been in a failover.
/// @returns the last reading; the last failure, or ec::busy, after `reading_count_max` calls.
[[nodiscard]] expected<findings>
read_at_rest(const journal& x, const std::function<expected<findings>()>& read);

inline constexpr int reading_count_max = 10;

/// The result of `judge`. The last four counts are violations.
struct verdict {
  std::uint64_t stocked = 0; ///< Initial pieces of all items.
  std::uint64_t sold = 0;    ///< By the stocks' own count.
  std::uint64_t left = 0;
  std::uint64_t acknowledged = 0; ///< Orders.
  std::uint64_t unknown = 0;      ///< Orders without a known outcome.
  std::uint64_t happened = 0;     ///< Unknown orders that exist.

  std::uint64_t oversold = 0; ///< Pieces that orders have beyond what was stocked.
  std::uint64_t lost = 0;     ///< Acknowledged orders that do not exist as ordered.
  std::uint64_t ghosts = 0;   ///< Orders that exist though they were refused.
  /// Items for which sold and left do not make what was stocked, or sold is not the sum
  /// of the orders.
  std::uint64_t unbalanced = 0;

  [[nodiscard]] bool good() const {
    return oversold == 0 && lost == 0 && ghosts == 0 && unbalanced == 0;
  }
};

/// Compares the journal with the cluster's state. @pre as many `found.orders` as attempts.
[[nodiscard]] verdict judge(const journal& x, const findings& found);

} // namespace troupe::mall
