/// A named limit of the routes file.
#pragma once

namespace troupe::router {

struct limit_rule {};

} // namespace troupe::router
