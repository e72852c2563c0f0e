#include "router/calls/routing_config.hpp"

#include "actors/base/config.hpp"

namespace troupe::router {

const std::vector<config_key>& routing_config::keys() {
  using c = routing_config;
  constexpr auto key = config_section<c>{"node"};
  static const auto result = std::vector{key(
    "tags", &c::tags,
    "Texts by which routing rules tell nodes apart, each written NAME=VALUE: "
    "[\"zone=west\", \"disk=ssd\"]. They apply to the services of the node and to the calls "
    "that it makes.")};
  return result;
}

error routing_config::validate() const {
  for (const auto& x : tags)
    if (const auto sign = x.find('='); sign == 0 || sign == std::string::npos)
      return invalid_setting(
        "node.tags", "has the element '" + x + "'; write it as NAME=VALUE");
  return {};
}

std::map<std::string, std::string, std::less<>> routing_config::tag_map() const {
  auto result = std::map<std::string, std::string, std::less<>>{};
  for (const auto& x : tags) {
    const auto sign = x.find('=');
    result[x.substr(0, sign)] = x.substr(sign + 1);
  }
  return result;
}

} // namespace troupe::router
