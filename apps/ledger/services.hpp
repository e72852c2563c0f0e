/// The books and the desk of ledger.proto.
#pragma once

#include "apps/ledger/service_adder.hpp"
#include "apps/ledger/witness.hpp"

#include <memory>

namespace troupe::ledger {

/// A second group that serves the same books. So a book often has two activations, as it otherwise
/// has only while nodes disagree about its place.
inline constexpr auto twin_group = "twin";

/// Whether the node's settings allow only a few calls at a time.
[[nodiscard]] bool allows_few_calls(const apps::service_environment& node);

[[nodiscard]] service_adder services(std::shared_ptr<witness> seen);

} // namespace troupe::ledger
