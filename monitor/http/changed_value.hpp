/// Computes the difference of two JSON values, so that an event stream sends only changes.
#pragma once

#include <string>
#include <string_view>

namespace troupe::monitor {

/// Returns fields of a JSON object that turn `before` into `after`. If both are arrays of
/// objects: the new number of elements, and those that are new or different, by index:
///
///     "count":3,"rows":{"1":{...}}
///
/// Otherwise the new value: "value":... Both texts must be valid JSON without blanks
/// between tokens.
[[nodiscard]] std::string change_between(std::string_view before, std::string_view after);

} // namespace troupe::monitor
