#include "router/http/client_tls_config.hpp"
#include "router/http/parts.hpp"

namespace troupe::router {

parts::part client_tls_part() {
  return {.name = "client-tls", .config = {schema_of<client_tls_config>()}};
}

} // namespace troupe::router
