/// Translates the directives of an nginx block into the keys of a route, with nginx's defaults
/// written out.
///
/// `block` is the server, location, `if` or `limit_except` that applies to the request.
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
void add_no_checks(route_draft& route);

/// Adds the folder and its options, and the entries of `try_files` if `block` has it. Returns
/// false if there is no folder.
[[nodiscard]] bool
add_folder(symbolic_request& request, const directive& block, route_draft& route);

/// The whole answer of a block without `proxy_pass`.
void answer_with_files(
  symbolic_request& request, const directive& block, route_draft& route);

void answer_with_servers(
  symbolic_request& request, const directive& block, const directive& pass,
  route_draft& route);

/// Translates `proxy_cache`, unless the route could then send a page that nginx would not.
void add_cache(import_context& context, const directive& block, route_draft& route);

/// Returns the Content-Type for a response with a fixed text.
[[nodiscard]] std::string text_type(symbolic_request& request, const directive& block);

/// Reports how a URL that the directive `by` builds from the request differs from nginx's.
void note_new_target(verdict_table& verdicts, const directive& by);

/// `block` can redirect to a path, of which nginx makes a whole URL by default.
void note_relative_redirects(import_context& context, const directive& block);

/// Makes a pattern for `new_path` or `go_to` to which no query is appended.
[[nodiscard]] std::string
whole_target(verdict_table& verdicts, const directive& by, std::string pattern);

/// The value of `go_to` for the target of `try_files` or `error_page`.
[[nodiscard]] std::string
internal_target(symbolic_request& request, const directive& by, const std::string& word);

} // namespace troupe::router::front::nginx
