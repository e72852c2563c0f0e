/// The part of a node for *documents*: versioned configuration texts that apply to all nodes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Keeps the documents of all other parts in the catalog, and passes their versions on.
/// Requires a `parts::document_list` in the locator.
[[nodiscard]] parts::part documents_part();

} // namespace troupe::router
