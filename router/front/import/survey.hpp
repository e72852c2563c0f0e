/// Gives each directive its first verdict, from a table of names.
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/verdicts.hpp"

namespace troupe::router::front::nginx {

/// Visits all directives below `root`, so none can be without a verdict. Unknown ones are
/// refused. Those that the translation reads become valid, and are "not needed" until it uses
/// them. The lines in `map`, `types` and `geo` are no directives; the block's verdict covers them.
void survey(directive& root, verdict_table& book);

} // namespace troupe::router::front::nginx
