/// Shows Dubbo's providers and consumers among those of troupe.
#pragma once

#include "registry/admin.pb.h"
#include "router/dubbo/registry/config.hpp"
#include "router/dubbo/registry/registrations.hpp"

namespace troupe::dubbo {

/// Adds Dubbo's registrations to `to`. A provider that troupe has adopted is not listed twice.
void add_rows(
  const registrations& all, const dubbo_config& config,
  const registry::v1::ServicesQuery& query, registry::v1::ServicesQuery::Reply& to);

} // namespace troupe::dubbo
