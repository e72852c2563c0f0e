/// The part of a node that this folder has.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router::redis {

/// Passes the commands of `troupe redis` on to the masters, and keeps the record of an import.
[[nodiscard]] parts::part redis_import_part();

} // namespace troupe::router::redis
