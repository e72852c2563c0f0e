/// Computes the difference of two JSON values, so that /api/events sends HTTP clients only changes.
#pragma once

#include <string>
#include <string_view>

namespace troupe::monitor {

/// Returns a patch from `before` to `after`, as JSON fields without the enclosing braces. For two
/// arrays of objects, the patch has the new length, and the new or changed elements by index:
///
///     "count":3,"rows":{"1":{...}}
///
/// Otherwise the new value: "value":... Both texts must be valid JSON without blanks
/// between tokens.
[[nodiscard]] std::string change_between(std::string_view before, std::string_view after);

} // namespace troupe::monitor
