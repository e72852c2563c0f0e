/// For the import of nginx configurations: translates the directives of `block` (the server,
/// location, `if` or `limit_except` that applies) into the TOML keys of a load balancer's `route`,
/// with nginx's defaults written out. `request` evaluates nginx's variables for an unknown request.
#pragma once

#include "router/front/import/draft.hpp"
#include "router/front/import/request.hpp"

#include <string>

namespace troupe::router::front::nginx {

/// Adds the options for every response: headers, compression, error pages and the body limit.
void add_response_options(
  symbolic_request& request, const directive& block, route_draft& route);

/// Adds rate limits, address checks and passwords. nginx runs `return` and `rewrite` before them.
void add_checks(symbolic_request& request, const directive& block, route_draft& route);
void add_no_checks(route_draft& route); ///< Turns these checks off for the route.

/// Adds the document root, its options, and any `try_files`. Returns false if there is no root.
[[nodiscard]] bool
add_folder(symbolic_request& request, const directive& block, route_draft& route);

/// Makes the route serve static files, for a block without `proxy_pass`.
void answer_with_files(
  symbolic_request& request, const directive& block, route_draft& route);

/// Makes the route forward to the backend servers of `pass`, a `proxy_pass`.
void answer_with_servers(
  symbolic_request& request, const directive& block, const directive& pass,
  route_draft& route);

/// Translates `proxy_cache`, unless the route could then send a page that nginx would not.
void add_cache(import_context& context, const directive& block, route_draft& route);

/// Returns the Content-Type for a response with a fixed text.
[[nodiscard]] std::string text_type(symbolic_request& request, const directive& block);

/// Reports how a URL that the directive `by` builds from the request differs from nginx's.
void note_new_target(verdict_table& verdicts, const directive& by);

/// Reports a difference for a `block` that redirects to a path: nginx sends a whole URL by default.
void note_relative_redirects(import_context& context, const directive& block);

/// Adapts the URL template `pattern` for the key `new_path` or `go_to`, so no query is appended.
[[nodiscard]] std::string
whole_target(verdict_table& verdicts, const directive& by, std::string pattern);

/// Translates `word`, a target of `try_files` or `error_page`, for `go_to` (an internal redirect).
[[nodiscard]] std::string
internal_target(symbolic_request& request, const directive& by, const std::string& word);

} // namespace troupe::router::front::nginx
