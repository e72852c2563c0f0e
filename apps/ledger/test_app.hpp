/// The ledger as the test app of a program.
#pragma once

#include "apps/entry/entry.hpp"

namespace troupe::ledger {

/// Returns `program` with the ledger as its `test_app`.
[[nodiscard]] apps::app with_test_app(apps::app program);

} // namespace troupe::ledger
