/// nginx has one set of groups for a request, so an expression of a map that matches replaces
/// the $1 of a location. Routes cannot do that.
///
/// Source: ngx_http_regex_exec in nginx's src/http/ngx_http_variables.c.
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

namespace troupe::router::front::nginx {

/// Refuses the directives that read a group which a map may have replaced.
void refuse_lost_groups(const directive& http, verdict_table& book);

} // namespace troupe::router::front::nginx
