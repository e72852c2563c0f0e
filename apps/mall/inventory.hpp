/// The service `mall.Inventory` of the demo shop, which keeps the stock and the orders of each
/// item.
#pragma once

#include "apps/node/service_environment.hpp"

namespace troupe::mall {

inline constexpr auto inventory_service = "mall.Inventory";

[[nodiscard]] apps::service_maker inventory();

/// Provides the inventory, the wallets, and the services of examples/shop.
[[nodiscard]] apps::service_maker inventory_and_shop();

} // namespace troupe::mall
