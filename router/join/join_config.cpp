#include "router/join/join_config.hpp"

#include "actors/base/config.hpp"

namespace troupe::router {

const std::vector<config_key>& join_config::keys() {
  constexpr auto key = config_section<join_config>{"join"};
  static const auto result = std::vector{key(
    "seeds_dir", &join_config::seeds_dir,
    "A folder outside the data directory, in which the node keeps the id of its cluster and the "
    "addresses of other members. If it has lost its data, it joins through them, or refuses to "
    "start, and does not create a second cluster. 'troupe init' and 'troupe join' set it. Empty "
    "means none.")};
  return result;
}

} // namespace troupe::router
