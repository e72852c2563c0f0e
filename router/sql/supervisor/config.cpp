#include "router/sql/supervisor/config.hpp"

#include "actors/base/config_value.hpp"

namespace troupe::sql {

using namespace std::chrono_literals;

std::string_view to_string(rejoin x) {
  return x == rejoin::automatic ? "auto" : "manual";
}

const std::vector<config_key>& group_config::keys() {
  using c = group_config;
  constexpr auto key = config_section<c>{"sql"};
  static const auto result = std::vector{
    key.choice(
      "rejoin", &c::rejoin, {sql::rejoin::automatic, sql::rejoin::manual},
      "What happens to a master that has failed and returns. With `auto` it becomes a "
      "slave. With `manual` it waits for `sql rejoin`, and you can look at it before."),
    key(
      "alone_after", &c::alone_after, {0ms, 24h},
      "How long writes wait when no slave is there to confirm them. Then the master goes "
      "on alone, and until a slave returns, only the master has the newest writes. 0: they "
      "wait for ever."),
    key(
      "drain_max", &c::drain_max, {0ms, 1min},
      "How long a planned switch of the master waits for transactions in progress."),
    key(
      "disk_free_min", &c::disk_free_min, {kib(0), gib(1024)},
      "If a master has less room on its disk, a slave with twice as much becomes the master. "
      "Larger leaves more time to free some space. 0 B: the master stays until its disk is "
      "full."),
    key(
      "script", &c::script,
      "A program that troupe runs on the node of a database server whose role changes: "
      "SCRIPT GROUP HOST:PORT ROLE EPOCH. The role is `master` or `slave`. For virtual "
      "addresses and DNS.")};
  return result;
}

} // namespace troupe::sql
