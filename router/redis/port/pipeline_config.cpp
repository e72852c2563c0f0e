#include "router/redis/port/pipeline_config.hpp"

#include "router/data/sessions.hpp"

namespace troupe::router::redis {

std::string_view to_string(redirect_mode x) {
  switch (x) {
    case redirect_mode::never:
      return "never";
    case redirect_mode::automatic:
      return "auto";
    case redirect_mode::always:
      return "always";
  }
  return "invalid";
}

const std::vector<config_key>& resp_pipeline_config::keys() {
  using c = resp_pipeline_config;
  constexpr auto key = config_section<c>{"resp"};
  static const auto result = std::vector{
    key
      .choice(
        "redirect", &c::redirect,
        {redirect_mode::automatic, redirect_mode::always, redirect_mode::never},
        "What a client receives when the master of its key is on another node. always: a "
        "-MOVED redirection. never: the node forwards the command and returns the reply. "
        "auto: -MOVED on connections that have asked for the slot map (CLUSTER SLOTS, "
        "SHARDS or NODES), forwarding on all others.")
      .with_alias("door.redirect"),
    key.choice(
      "overlap", &c::overlap,
      {overlap_mode::loads, overlap_mode::nothing, overlap_mode::all},
      "Which pipelined commands of a client that is not redirected may be under way in several "
      "slots of database 0 at once, and so take effect in another order. loads: runs of "
      "unconditional SET, HSET, EXPIRE and RESTORE, and runs of reads. nothing: only runs of "
      "reads, which slows bulk loads down. all: any commands, which is fastest, but lets the "
      "release of a lock overtake the writes before it."),
    key(
      "in_flight_max", &c::in_flight_max, {1, session_writes_max},
      "Largest number of unanswered commands of one connection. The node reads no further "
      "commands from it until one is answered. More raises the throughput of deep "
      "pipelines, and lets one client take a larger share of a shard.")
      .with_alias("door.in_flight_max"),
    key(
      "in_flight_bytes_max", &c::in_flight_bytes_max, {kib(1), gib(1)},
      "The same limit in bytes.")
      .with_alias("door.in_flight_bytes_max"),
    key(
      "output_max", &c::output_max, {kib(1), gib(1)},
      "Size of the unread and expected replies beyond which the node reads no further "
      "commands from a client.")
      .with_alias("door.output_max")};
  return result;
}

error resp_pipeline_config::validate() const {
  return first_error({limits.validate(), check_ranges(keys(), *this)});
}

} // namespace troupe::router::redis
