#include "router/redis/databases/database_ports.hpp"

#include "router/redis/databases/database_list.hpp"

#include <string_view>
#include <utility>

namespace troupe::router::redis {

namespace {

expected<database_port> parse_database_port(std::string_view text) {
  const auto middle = text.find('=');
  if (middle == std::string_view::npos)
    return fail(ec::invalid_config, "expected SET=HOST:PORT");
  if (auto why = check_set_name(text.substr(0, middle)))
    return why;
  auto where = actors::parse_address(text.substr(middle + 1));
  if (!where)
    return std::move(where.error());
  return database_port{std::string{text.substr(0, middle)}, std::move(*where)};
}

} // namespace

const std::vector<config_key>& database_ports_config::keys() {
  using c = database_ports_config;
  constexpr auto key = config_section<c>{"resp"};
  static const auto result = std::vector{key(
    "database_ports", &c::database_ports,
    "Further ports for Redis clients, each with a set of databases of its own: "
    "[\"shop=127.0.0.1:6380\"]. Such a port behaves like one plain Redis, also in database 0. Its "
    "first client creates the set. Nodes that name the same set serve the same data.")};
  return result;
}

error database_ports_config::validate() const {
  for (const auto& x : database_ports)
    if (const auto port = parse_database_port(x); !port)
      return invalid_setting(
        "resp.database_ports", "has '" + x + "': " + sentence_of(port.error()));
  return {};
}

std::vector<database_port> database_ports_config::ports() const {
  auto result = std::vector<database_port>{};
  for (const auto& x : database_ports)
    result.push_back(*parse_database_port(x));
  return result;
}

} // namespace troupe::router::redis
