/// A waiting room of the routes file.
#pragma once

namespace troupe::router {

struct room_rule {};

} // namespace troupe::router
