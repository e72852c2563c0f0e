#include "router/types/types_config.hpp"

namespace troupe::router {

const std::vector<config_key>& types_config::keys() {
  constexpr auto key = config_section<types_config>{"types"};
  static const auto result = std::vector{key(
    "allow_change", &types_config::allow_change,
    "Entity types, such as shop.Wallet, and tables, such as table:visitor, whose stored data "
    "this program may misread. The node starts, and the cluster records the types of this "
    "program instead of the former ones. Set it for one upgrade only.")};
  return result;
}

} // namespace troupe::router
