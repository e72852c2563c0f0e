/// What `rules set`, `rules check` and `rules rollback` examine before the rules change.
#pragma once

#include "actors/parts/document.hpp"

namespace troupe::router {

/// Without `apply`.
[[nodiscard]] parts::document checked_rules_document();

} // namespace troupe::router
