#include "router/sql/protocol/roles.hpp"

namespace troupe::sql {

std::string_view to_string(published_roles::state x) {
  switch (x) {
    case published_roles::state::serving:
      return "serving";
    case published_roles::state::switching:
      return "switching";
    case published_roles::state::lost:
      return "lost";
  }
  return "?";
}

} // namespace troupe::sql
