#include "router/front/routes/limit_file.hpp"

namespace troupe::apps {

void read_limit_rules(const toml_entry&, router::front_rules&) {}
void read_named_limits(const toml_entry&, router::front_route&) {}
void check_named_limits(
  const router::front_route&, const toml_entry&, const router::front_rules&) {}

} // namespace troupe::apps
