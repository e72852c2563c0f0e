#include "actors/engine/system_config.hpp"

#include "actors/engine/asio_scheduler.hpp"

#include <caf/atom.hpp>

namespace troupe::actors {

system_config::system_config() {
  set("scheduler.policy", caf::atom("testing"));
  config_file_path.clear();
}

system_config::system_config(event_loops& loops) {
  run_on(loops, *this);
  config_file_path.clear();
}

} // namespace troupe::actors
