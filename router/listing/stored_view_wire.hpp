/// Shows stored values in the shell, as text and as JSON.
#pragma once

#include "actors/parts/command.hpp"
#include "router/listing/listing.pb.h"

#include <string>

namespace troupe::router {

/// One line for each value. Long values are cut in the text.
[[nodiscard]] parts::shown
view_page(const v1::StoredQuery::Reply& x, std::string when_empty);

/// The whole value, indented.
[[nodiscard]] parts::shown view_value(const v1::StoredValue& x);

} // namespace troupe::router
