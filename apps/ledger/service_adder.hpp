/// A node runs only one app, so the books, the shop and the rota add their services to the same.
#pragma once

#include "apps/node/service_environment.hpp"

#include <functional>

#include <troupe/app.hpp>

namespace troupe::ledger {

/// Is called whenever a node starts.
using service_adder = std::function<void(app& to, const apps::service_environment& node)>;

} // namespace troupe::ledger
