/// Factories for the RPC services of the demo shop `mall`, and for a workload that tests them.
#pragma once

#include "apps/lab/plan/workload.hpp"
#include "apps/node/service_environment.hpp"

#include <troupe/app.hpp>

namespace troupe::mall {

/// This service keeps the stock and the orders of each item.
inline constexpr auto inventory_service = "mall.Inventory";

[[nodiscard]] apps::service_maker inventory(); ///< Provides only that service.

/// Provides the inventory, the wallets, and the services of examples/shop.
[[nodiscard]] apps::service_maker inventory_and_shop();

/// Adds the service `mall.Wallet`, which demonstrates a saga with durable messages and timers.
void serve_wallets(app& to);

/// A test workload that sends gifts between wallets, and checks that no money was made or lost.
[[nodiscard]] lab::workload_maker gifts();

} // namespace troupe::mall
