/// The part (module) of a node for *documents*: versioned configuration texts for all nodes.
#pragma once

#include "actors/parts/part.hpp"

namespace troupe::router {

/// Returns the part that stores documents cluster-wide, and passes each new version to the part
/// that owns the document. The node's service locator must have a `parts::document_list`.
[[nodiscard]] parts::part documents_part();

} // namespace troupe::router
