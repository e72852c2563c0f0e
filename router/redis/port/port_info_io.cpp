#include "router/redis/port/port_info_io.hpp"

#include "router/redis/databases/directory.hpp"

namespace troupe::router::redis {

resp_info::resp_info(const resp_shared& shared)
    : shared_{shared}, snapshot_{std::make_shared<data_snapshot>()},
      wall_time_{[clock = shared.environment.clock] { return clock->wall_time(); }} {
  info_.version = shared.environment.version;
  info_.connection_count_max = shared.settings.port.clients_max;
  info_.sentinel = &shared.sentinel;
}

void resp_info::snapshot_is(const data_snapshot_ptr& now) {
  snapshot_ = now;
  view_.reset();
}

port_environment resp_info::at(time_point now) {
  if (!view_)
    view_.emplace(
      snapshot_->map, snapshot_->self, shared_.settings.port.slave_port_offset);
  info_.port = shared_.port;
  auto* databases = shared_.environment.databases;
  return {
    .cluster = *view_,
    .info = info_,
    .features = &shared_.features,
    .databases = databases,
    .database_version = databases != nullptr ? databases->version() : 0,
    .now = now,
    .wall_time = &wall_time_};
}

} // namespace troupe::router::redis
