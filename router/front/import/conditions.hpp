/// Decides the conditions of `if` and `valid_referers` for a request.
#pragma once

#include "router/front/import/request.hpp"

#include <string>
#include <vector>

namespace troupe::router::front::nginx {

/// The words of an `if`, without the parentheses.
[[nodiscard]] std::vector<std::string> condition_words(const directive& x);

/// The condition of an `if`. Its `holds` is the result of the match that makes the `if` true.
[[nodiscard]] condition condition_of(symbolic_request& request, const directive& x);

[[nodiscard]] bool holds(symbolic_request& request, const directive& x);

[[nodiscard]] bool has_valid_referer(symbolic_request& request, const directive& by);

} // namespace troupe::router::front::nginx
