#include "router/data/router_config.hpp"

#include "actors/base/config.hpp"

namespace troupe::router {

using namespace std::chrono_literals;

const std::vector<config_key>& data_router_config::keys() {
  static const auto result = std::vector{config_section<data_router_config>{"data"}(
    "closings_interval", &data_router_config::closings_interval, {10ms, 1h},
    "Interval at which shards are told about closed client connections, so that they can "
    "free what they keep for retries. Shorter frees memory sooner, and costs a record in "
    "each shard while clients come and go.")};
  return result;
}

error data_router_config::validate() const {
  return first_error({validate_config(forwards), check_ranges(keys(), *this)});
}

} // namespace troupe::router
