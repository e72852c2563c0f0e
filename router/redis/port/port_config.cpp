#include "router/redis/port/port_config.hpp"

#include "router/data/sessions.hpp"

#include <algorithm>

namespace troupe::router::redis {

using namespace std::chrono_literals;

// NOLINTNEXTLINE(readability-function-size): the body is one list of settings.
const std::vector<config_key>& resp_port_config::keys() {
  using c = resp_port_config;
  using storage::read_level;
  constexpr auto key = config_section<c>{"resp"};
  static const auto result = std::vector{
    key(
      "listen", &c::listen,
      "Address and port on which Redis clients connect. The default accepts connections "
      "from this machine only.")
      .with_flag("--resp"),
    key(
      "advertise", &c::advertise,
      "The address that clients on other machines dial, when it differs from resp.listen. "
      "Empty means the same, but with the host of link.advertise in place of 0.0.0.0."),
    key(
      "standalone_port", &c::standalone_port, {0, 65'535},
      "The port for applications that expect one plain Redis, such as job queues, on the host of "
      "resp.listen and resp.advertise. It has 16 databases of its own, the set 'standalone'. If it "
      "is in use, the node warns and starts without it. 0 opens none. The commands up, init and "
      "join choose the port of resp.listen plus 55."),
    key(
      "cluster_port", &c::cluster_port, {0, 65'535},
      "A second port on the host of resp.listen and resp.advertise, for clients of Redis Cluster. "
      "The cluster's map names it, and it always redirects, so that these clients follow each "
      "change of a master. 0 opens a free one above 61000 if resp.listen is a loopback address "
      "that is advertised as it is, and resp.redirect is auto. Elsewhere 0 opens none, because a "
      "firewall may block it. The port of resp.listen opens none."),
    key(
      "slave_port_offset", &c::slave_port_offset, {0, 65'535},
      "Lists the slaves of all shards in CLUSTER SLOTS, SHARDS and NODES, for clients that "
      "read from slaves. Because a node is the master of some shards and has slaves of "
      "others, it is listed a second time as a slave, with a port of its own: that of "
      "resp.listen (and of resp.advertise) plus this number. Connections to that port begin "
      "with READONLY. Set it alike on all nodes. 0 lists no slaves, and opens no such port."),
    key(
      "sentinel_names", &c::sentinel_names,
      "The master names that clients of Redis Sentinel may ask for. All lead to the same data. "
      "Empty means mymaster. Unless it is empty, PSUBSCRIBE * also gets Sentinel's messages, which "
      "Lettuce needs with readFrom. Set it alike on all nodes."),
    key(
      "deadline", &c::deadline, {100ms, 10min},
      "Time limit for executing a command. Longer waits for longer failovers; shorter "
      "frees clients sooner. A pop, script or transaction whose outcome is unknown by then "
      "waits up to 5 min in all.")
      .with_alias("door.deadline"),
    key(
      "command_deadline", &c::command_deadline, {100ms, 24h},
      "Time limit for receiving a command, from its first byte to its last, and for the "
      "login of a client that needs a key. After it, the client receives an error and is "
      "disconnected. Longer lets slow clients send larger values; shorter frees the memory "
      "of incomplete commands sooner.")
      .with_alias("door.command_deadline"),
    key
      .choice(
        "reads", &c::reads, {read_level::lease, read_level::master},
        "How a master makes sure that a read is not stale. lease relies on the lease that "
        "its slaves grant (storage.lease): it costs nothing, and is correct while the clock "
        "rates of the nodes differ by less than storage.drift_percent. master asks a "
        "majority each time: it does not depend on clocks, and costs a round trip.")
      .with_alias("door.reads"),
    key(
      "read_lag_max", &c::read_lag_max, {0ms, 24h},
      "How old the answers to clients that have sent READONLY may be. A slave that is "
      "further behind does not answer them; another slave or the master does. Only while no "
      "master can be reached, slaves answer however old their data is. Shorter than four "
      "times storage.beat sends all reads to the master.")
      .with_alias("door.read_lag_max"),
    key(
      "clients_max", &c::clients_max, {1, 1'000'000},
      "Largest number of connections. Further clients receive an error and are "
      "disconnected. Each connection costs a few KiB.")
      .with_alias("door.clients_max"),
    key(
      "unread_max", &c::unread_max, {kib(64), gib(64)},
      "Size of the unread replies after which a client is disconnected. It bounds the "
      "memory that a client can cost by sending commands without reading their replies. "
      "Replies to pops, scripts and transactions do not count. As many bytes of commands "
      "may wait behind unread replies.")
      .with_alias("door.unread_max"),
    key(
      "keepalive", &c::keepalive, {1s, 24h},
      "Idle time after which TCP probes the client's machine. After three more such "
      "periods without an answer the connection is closed. A client that has waited in a "
      "blocking command is probed after each sixtieth of this (at least 1 s), and closed after "
      "a fifth (at least 4 s).")
      .with_alias("door.keepalive")};
  return result;
}

error resp_port_config::validate() const {
  for (const auto& name : sentinel_names)
    if (name.empty() || name.find(' ') != name.npos)
      return invalid_setting("resp.sentinel_names", "must have names of one word each");
  constexpr auto port_max = std::uint32_t{65'535};
  const auto port = std::max(listen.port, advertise.port);
  return first_error(
    {check_ranges(keys(), *this),
     check_range(
       "resp.slave_port_offset", slave_port_offset, std::uint32_t{0}, port_max - port)});
}

// -- the settings of each connection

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
      "release of a lock overtake the writes before it, and a write an earlier PUBLISH."),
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
