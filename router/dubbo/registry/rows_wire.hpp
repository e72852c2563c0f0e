/// Adds Apache Dubbo's providers (servers) and consumers (clients) to the admin list of services.
#pragma once

#include "registry/admin.pb.h"
#include "router/dubbo/registry/config.hpp"
#include "router/dubbo/registry/registrations.hpp"

namespace troupe::dubbo {

/// Adds `all` to the reply `to`, as rows if `query` selects them and otherwise as counts. A
/// provider that `to` already lists, because troupe routes calls to it, gets no second row.
void add_rows(
  const registrations& all, const dubbo_config& config,
  const registry::v1::ServicesQuery& query, registry::v1::ServicesQuery::Reply& to);

} // namespace troupe::dubbo
