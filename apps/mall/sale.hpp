/// The load test of the demo shop. In `mall sale`, concurrent buyers order scarce items. `mall
/// check` then compares the stored stock and orders with the replies that the buyers got.
#pragma once

#include "actors/base/address.hpp"

#include <cstdint>
#include <string>

namespace troupe::mall {

struct sale_options {
  actors::address connect{"127.0.0.1", 7401}; ///< Any node's node-to-node port.
  std::uint32_t buyer_count = 64;
  std::uint32_t item_count = 8;

  /// The stock of every second item, which may sell out. The others have a thousand times more.
  std::uint64_t scarce_count = 500;

  std::uint32_t length_seconds = 20; ///< How long orders are made; at least 1.

  /// Determines item names and purchases. Use each seed only once per cluster. 0: a random one.
  std::uint64_t seed = 0;

  /// The file that records all orders. Empty: `mall-sale-<seed>.journal` in the temp directory.
  std::string journal;
};

/// Runs a sale, prints the results, and lets a fresh process check them through another node.
/// Returns 0 when nothing is lost or oversold, else 1.
[[nodiscard]] expected<int> run_sale(const sale_options& options);

struct check_options {
  actors::address connect{"127.0.0.1", 7401};
  std::string journal; ///< The file that a sale has written.
};

/// Compares the journal's items and orders with the cluster's. Returns 0 or 1, as `run_sale` does.
[[nodiscard]] expected<int> run_check(const check_options& options);

} // namespace troupe::mall
