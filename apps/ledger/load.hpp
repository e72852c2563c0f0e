/// The clients of the books, and their wait for progress.
#pragma once

#include "apps/lab/plan/workload.hpp"
#include "apps/ledger/witness.hpp"

#include <memory>

namespace troupe::ledger {

/// @pre `on` and `seen` outlive the result.
[[nodiscard]] std::unique_ptr<lab::workload> make_load(lab::stage& on, witness& seen);

} // namespace troupe::ledger
