/// The services of ledger_shop.proto and their clients, for the focus `flows`.
#pragma once

#include "apps/lab/plan/workload.hpp"
#include "apps/ledger/shop_audit.hpp"
#include "apps/node/service_environment.hpp"

#include <memory>

namespace troupe::ledger::shop {

[[nodiscard]] apps::service_maker services(std::shared_ptr<audit> books);

/// @pre `on` and `books` outlive the result.
[[nodiscard]] std::unique_ptr<lab::workload> make_load(lab::stage& on, audit& books);

} // namespace troupe::ledger::shop
