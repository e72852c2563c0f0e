/// Simulates the buyers of `mall sale`, the demo shop's load test, and records their results.
/// Does no I/O: the caller sends the orders and reports the answers. A buyer has one order under
/// way. An order with an unknown outcome is retried under the same name until there is an answer.
#pragma once

#include "actors/base/random.hpp"
#include "actors/base/time.hpp"
#include "apps/mall/sale_book.hpp"
#include "apps/mall/stock.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::mall {

struct sale_totals {
  std::uint64_t orders = 0;  ///< Acknowledged.
  std::uint64_t refused = 0; ///< Sold out.
  std::uint64_t retries = 0; ///< Answers that were errors.
  duration longest_wait{};   ///< The highest latency of an order.
  duration longest_gap{};    ///< The longest time without an acknowledged order.
};

class sale_floor {
public:
  /// An order for the caller to send.
  struct ask {
    std::size_t buyer = 0; ///< Pass this index to `answered`.
    std::string item;
    std::string name; ///< The order's unique id.
    mall::order what;
  };

  /// `stocked` is the initial quantity of each item. @pre there is at least one item.
  sale_floor(
    std::map<std::string, std::uint64_t> stocked, std::uint32_t buyer_count,
    random_source random, time_point now);

  /// Returns the next order of each idle buyer. Empty when everything is sold out.
  [[nodiscard]] std::vector<ask> next_asks(time_point now);

  /// Records the answer for the buyer `who`. After an error, `next_asks` repeats the order.
  /// Call it at most once for each `ask`.
  void answered(std::size_t who, const expected<reservation>& result, time_point now);

  /// Ends the sale, and returns the record of all orders. Unanswered ones are marked unknown.
  [[nodiscard]] journal close();

  [[nodiscard]] const sale_totals& totals() const { return totals_; }
  /// Waiting times of the orders acknowledged.
  [[nodiscard]] const std::vector<duration>& waits() const { return waits_; }
  [[nodiscard]] bool sold_out() const { return on_sale_.empty(); }
  [[nodiscard]] std::size_t under_way_count() const;

private:
  struct buyer {
    std::string name;
    std::uint64_t order_count = 0;
    std::optional<attempt> wanted; // Until it is answered.
    bool asked = false;            // The request is under way.
    time_point since;
  };

  void want(buyer& x, time_point now);

  journal journal_;
  std::vector<std::string> on_sale_; // Items that nobody was told are sold out.
  std::vector<buyer> buyers_;
  random_source random_;
  sale_totals totals_;
  std::vector<duration> waits_;
  time_point last_order_;
};

} // namespace troupe::mall
