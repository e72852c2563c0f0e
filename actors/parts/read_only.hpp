/// Lets somebody ask a question that must have no effect, whatever the key permits.
#pragma once

#include <string_view>

namespace troupe::parts {

/// At the end of `admin_request::method`: the node answers only what it would answer to a viewer,
/// also in the questions that follow from this one. It hides nothing that the key may see.
inline constexpr auto read_only_mark = std::string_view{"?read-only"};

} // namespace troupe::parts
