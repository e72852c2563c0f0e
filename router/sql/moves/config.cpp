#include "router/sql/moves/config.hpp"

#include "actors/base/config_value.hpp"

namespace troupe::sql {

const std::vector<config_key>& move_config::keys() {
  using namespace std::chrono_literals;
  using c = move_config;
  constexpr auto key = config_section<c>{"sql"};
  static const auto result = std::vector{
    key(
      "move_pause_max", &c::move_pause_max, {500ms, 10min},
      "How long a move may stop the statements of a database before it gives up, and tries "
      "again later. Longer lets databases with long transactions or very many tables move; "
      "shorter disturbs programs less."),
    key(
      "keep_moved", &c::keep_moved, {0ms, 8760h},
      "How long a group keeps the old tables of a database that has moved away. Longer "
      "leaves more time to look at them; shorter frees the disk sooner.")};
  return result;
}

} // namespace troupe::sql
