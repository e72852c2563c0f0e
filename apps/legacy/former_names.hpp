/// Keeps apps of release 0.1 (7d9aa6a) compiling: exports the names of its apps/entry.hpp and
/// apps/service_environment.hpp. Cannot be included together with apps/entry/entry.hpp.
#pragma once

#include "apps/legacy/environment.hpp"

namespace troupe::apps {

using legacy::app;
using legacy::run;
using legacy::service_environment;
using legacy::service_maker;

} // namespace troupe::apps
