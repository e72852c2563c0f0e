#include "router/front/routes/room_file.hpp"

namespace troupe::apps {

void read_room_rules(const toml_entry&, router::front_rules&) {}
void read_room(const toml_entry&, router::front_route&) {}
void check_room(
  const router::front_route&, const toml_entry&, const router::front_rules&) {}

} // namespace troupe::apps
