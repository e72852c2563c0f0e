#include "router/front/routes/cache_file.hpp"

namespace troupe::apps {

void read_cache(const toml_entry&, router::front_route&) {}

} // namespace troupe::apps
