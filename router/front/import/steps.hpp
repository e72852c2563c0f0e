/// Static analysis for the import of nginx: what the *steps* of a block (`set`, `if` and `rewrite`)
/// can do, whatever the request is. A variable's `name` is in lower case and has no `$`.
#pragma once

#include "router/front/import/syntax.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

/// Returns the valid directives at any depth of `block` with one of the blank-separated `names`.
[[nodiscard]] std::vector<const directive*>
everywhere(const directive& block, std::string_view names);

/// Whether nginx takes this target of `rewrite` or `return` for a redirect.
[[nodiscard]] bool is_url(std::string_view text);

/// Whether `x`, or a directive at any depth below it, is a `set` of the variable.
[[nodiscard]] bool sets_variable(const directive& x, const std::string& name);

/// Whether an argument of `x` may read $name. A longer variable name with this prefix counts too.
[[nodiscard]] bool reads_variable(const directive& x, const std::string& name);

/// Whether so many `if` blocks append to the variable that its values cannot each have a route.
[[nodiscard]] bool is_extended_often(const directive& block, const std::string& name);

/// Whether a regex in the arguments of `x` has a capture group called `name`.
[[nodiscard]] bool names_group(const directive& x, const std::string& name);

[[nodiscard]] bool is_set_in_locations(const directive& server, const std::string& name);

/// Whether `x` is or has a `rewrite` after which the request goes on with another path.
[[nodiscard]] bool changes_path(const directive& x);

/// Whether a `rewrite` can carry the variable's value from a location that sets it into another
/// location. The steps of the server do not run again then.
[[nodiscard]] bool
is_carried_by_rewrite(const directive& server, const std::string& name);

/// Whether another location than `here` sets the variable, and may pass the request on.
[[nodiscard]] bool
is_passed_on(const directive& block, const directive& here, const std::string& name);

/// Whether `break`, or `rewrite` with a flag, can end the steps of the server before `step`.
[[nodiscard]] bool may_be_skipped(const directive& server, const directive& step);

/// Whether `try_files` or `error_page` can let the steps of the server run again.
[[nodiscard]] bool may_start_again(const directive& server);

/// Whether `x` is outside of the location `here`, but may have run before a request arrives
/// there. `x` is a directive of the same server, or a location.
[[nodiscard]] bool may_precede(const directive& x, const directive& here);

/// Whether the import evaluates `x` only if a route needs a variable that it sets.
[[nodiscard]] bool is_deferred(const directive& x);

} // namespace troupe::router::front::nginx
