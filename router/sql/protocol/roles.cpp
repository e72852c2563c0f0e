#include "router/sql/protocol/roles.hpp"

namespace troupe::router {

std::string_view to_string(sql_published_roles::state x) {
  switch (x) {
    case sql_published_roles::state::serving:
      return "serving";
    case sql_published_roles::state::switching:
      return "switching";
    case sql_published_roles::state::lost:
      return "lost";
  }
  return "?";
}

} // namespace troupe::router
