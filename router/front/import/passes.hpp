/// The passes that translate an nginx configuration into load balancer routes. `translate` calls
/// the first three, and these call the others. To *refuse* a directive is to report it
/// untranslatable.
#pragma once

#include "router/front/import/context.hpp"
#include "router/front/import/draft.hpp"
#include "router/front/import/request.hpp"
#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front::nginx {

/// Gives each directive its first verdict (its status in the import's report), from a table of
/// names. Visits all directives below `root`, so none can be without a verdict. Unknown ones are
/// refused. Those that the translation reads become valid, and are "not needed" until it uses them.
/// The lines in `map`, `types` and `geo` are no directives; the block's verdict covers them.
void survey(directive& root, verdict_table& verdicts);

// nginx has one set of regex capture groups for a request, so an expression of a map that matches
// replaces the $1 of a location. Routes cannot do that.
// Source: ngx_http_regex_exec in nginx's src/http/ngx_http_variables.c.

/// Refuses the directives that read a group which a map may have replaced.
void refuse_lost_groups(const directive& http, verdict_table& verdicts);

/// Writes the node's settings as a comment, then the backend groups and the sites (virtual hosts).
void write_sites(import_context& context, routes_text& into);

struct listen_address {
  std::string host;
  std::uint64_t port;
  bool has_tls;
};

/// Translates the `real_ip` directives of `server` into the settings that find a client's address.
[[nodiscard]] std::string
address_settings(import_context& context, const directive& server);

/// Returns the load balancer's section `front` of troupe.toml, as a comment, and the table
/// `real_ip`. Sets `context.address_settings`.
[[nodiscard]] std::string
node_settings(import_context& context, const std::vector<listen_address>& addresses);

/// Turns the locations of a server, also nested ones, into one list of routes.
[[nodiscard]] std::vector<route_draft>
routes_of_server(import_context& context, server_info& server);

/// Follows an unknown request through `if`, `set`, `rewrite` and `return`, and returns its route.
/// Before a location is chosen, returns none if the server lets the request pass unchanged.
[[nodiscard]] std::optional<route_draft> route_of(symbolic_request& request);

/// The 301 with which nginx answers `/api` if the location `/api/` has `proxy_pass`.
[[nodiscard]] route_draft redirect_to_slash(symbolic_request& request);

} // namespace troupe::router::front::nginx
