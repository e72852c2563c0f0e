/// The services of ledger_shop.proto and their clients, for the focus `flows`.
#pragma once

#include "apps/lab/plan/workload.hpp"
#include "apps/ledger/service_adder.hpp"
#include "apps/ledger/shop_audit.hpp"

#include <memory>

namespace troupe::ledger::shop {

[[nodiscard]] service_adder services(std::shared_ptr<audit> books);

/// @pre `on` and `books` outlive the result.
[[nodiscard]] std::unique_ptr<lab::workload> make_load(lab::stage& on, audit& books);

} // namespace troupe::ledger::shop
