/// The rows of the commands that need no shard; `port_commands.cpp` answers them.
#include "router/redis/commands/command_rows.hpp"

#include <array>

namespace troupe::router::redis {

namespace {

using id = command_id;
using kind = command_kind;

constexpr command_spec spec(
  std::string_view name, command_id what, int arity, std::string_view flags,
  key_positions keys, command_kind where, std::string_view group, std::string_view since,
  std::string_view summary, std::span<const command_spec> subcommands = {}) {
  return {name, what, arity, flags, keys, where, group, since, summary, subcommands};
}

constexpr auto no_keys = key_positions{};

constexpr auto connection_flags = std::string_view{"noscript loading stale"};
constexpr auto greeting_flags
  = std::string_view{"noscript loading stale fast no_auth allow_busy"};

constexpr auto admin_flags = std::string_view{"admin noscript loading stale"};
constexpr auto transaction_flags
  = std::string_view{"noscript loading stale fast allow_busy"};

constexpr auto acl_subcommands = std::array{
  spec(
    "acl|whoami", id::acl_whoami, 2, connection_flags, no_keys, kind::connection,
    "server", "6.0.0", "Return the name of the connection's key, or default"),
};

constexpr auto client_subcommands = std::array{
  spec(
    "client|getname", id::client_getname, 2, connection_flags, no_keys, kind::connection,
    "connection", "2.6.9", "Tell which name this connection was given"),
  spec(
    "client|id", id::client_id, 2, connection_flags, no_keys, kind::connection,
    "connection", "5.0.0", "Tell which number identifies this connection"),
  spec(
    "client|info", id::client_info, 2, connection_flags, no_keys, kind::connection,
    "connection", "6.2.0", "Get this connection's line of CLIENT LIST"),
  spec(
    "client|kill", id::client_kill, -3, admin_flags, no_keys, kind::connection,
    "connection", "2.4.0", "Close connections of this node"),
  spec(
    "client|list", id::client_list, -2, admin_flags, no_keys, kind::connection,
    "connection", "2.4.0", "List the connections of this node"),
  spec(
    "client|no-evict", id::client_no_evict, 3, admin_flags, no_keys, kind::connection,
    "connection", "7.0.0", "Accepted for tools; has no effect"),
  spec(
    "client|reply", id::client_reply, 3, connection_flags, no_keys, kind::connection,
    "connection", "3.2.0", "Switch replies off or on, or skip the next one"),
  spec(
    "client|setinfo", id::client_setinfo, 4, connection_flags, no_keys, kind::connection,
    "connection", "7.2.0", "Record the name or version of the client's library"),
  spec(
    "client|setname", id::client_setname, 3, connection_flags, no_keys, kind::connection,
    "connection", "2.6.9", "Give this connection a name for CLIENT LIST"),
  spec(
    "client|tracking", id::client_tracking, -3, connection_flags, no_keys,
    kind::connection, "connection", "6.0.0",
    "Accepts only OFF: there is no client-side caching"),
  spec(
    "client|unblock", id::client_unblock, -3, admin_flags, no_keys, kind::connection,
    "connection", "5.0.0", "End the blocked command of a connection to any node"),
};

constexpr auto cluster_subcommands = std::array{
  spec(
    "cluster|countkeysinslot", id::cluster_countkeysinslot, 3, "stale", no_keys,
    kind::cluster, "cluster", "3.0.0", "Count the keys of database 0 in a slot"),
  spec(
    "cluster|getkeysinslot", id::cluster_getkeysinslot, 4, "stale", no_keys,
    kind::cluster, "cluster", "3.0.0", "List keys of database 0 in a slot"),
  spec(
    "cluster|info", id::cluster_info, 2, "stale", no_keys, kind::cluster, "cluster",
    "3.0.0", "Summarize the cluster's health and size"),
  spec(
    "cluster|keyslot", id::cluster_keyslot, 3, "stale", no_keys, kind::cluster, "cluster",
    "3.0.0", "Compute which slot a key belongs to"),
  spec(
    "cluster|myid", id::cluster_myid, 2, "stale", no_keys, kind::cluster, "cluster",
    "3.0.0", "Tell which id this node has in CLUSTER NODES"),
  spec(
    "cluster|nodes", id::cluster_nodes, 2, "stale", no_keys, kind::cluster, "cluster",
    "3.0.0", "List the nodes with their addresses, roles and slots, as text"),
  spec(
    "cluster|shards", id::cluster_shards, 2, "stale", no_keys, kind::cluster, "cluster",
    "7.0.0", "List groups of nodes, each with the slots that it serves"),
  spec(
    "cluster|slots", id::cluster_slots, 2, "stale", no_keys, kind::cluster, "cluster",
    "3.0.0", "List ranges of slots, each with the nodes that serve it"),
};

constexpr auto command_subcommands = std::array{
  spec(
    "command|count", id::command_count, 2, "loading stale", no_keys, kind::server,
    "server", "2.8.13", "Tell how many commands this port knows"),
  spec(
    "command|docs", id::command_docs, -2, "loading stale", no_keys, kind::server,
    "server", "7.0.0", "Describe commands in words, with a summary for each"),
  spec(
    "command|getkeys", id::command_getkeys, -4, "loading stale", no_keys, kind::server,
    "server", "2.8.13", "Tell which arguments of a command are keys"),
  spec(
    "command|info", id::command_info, -2, "loading stale", no_keys, kind::server,
    "server", "2.8.13", "List the arity, flags and key positions of commands"),
  spec(
    "command|list", id::command_list, -2, "loading stale", no_keys, kind::server,
    "server", "7.0.0", "Name the commands that this port knows"),
};

constexpr auto config_subcommands = std::array{
  spec(
    "config|get", id::config_get, -3, "admin noscript loading stale", no_keys,
    kind::server, "server", "2.0.0",
    "Read settings by their Redis names, or by patterns"),
  spec(
    "config|resetstat", id::config_resetstat, 2, admin_flags, no_keys, kind::server,
    "server", "2.0.0", "Reset the statistics of INFO on this node"),
  spec(
    "config|set", id::config_set, -4, admin_flags, no_keys, kind::server, "server",
    "2.0.0", "Change settings by their Redis names"),
};

constexpr auto latency_subcommands = std::array{
  spec(
    "latency|histogram", id::latency_histogram, -2, admin_flags, no_keys, kind::server,
    "server", "7.0.0", "Always empty; the metrics have the latencies"),
  spec(
    "latency|history", id::latency_history, 3, admin_flags, no_keys, kind::server,
    "server", "2.8.13", "Always empty; there is no latency monitor"),
  spec(
    "latency|latest", id::latency_latest, 2, admin_flags, no_keys, kind::server, "server",
    "2.8.13", "Always empty; there is no latency monitor"),
  spec(
    "latency|reset", id::latency_reset, -2, admin_flags, no_keys, kind::server, "server",
    "2.8.13", "Accepted for tools; has no effect"),
};

constexpr command_spec sentinel_spec(
  std::string_view name, std::uint16_t number, int arity, std::string_view summary) {
  return spec(
    name, id{number}, arity, admin_flags, no_keys, kind::server, "sentinel", "2.8.4",
    summary);
}

constexpr auto sentinel_subcommands = std::array{
  sentinel_spec(
    "sentinel|get-master-addr-by-name", 1201, 3,
    "Name a live node that serves the databases of this port"),
  sentinel_spec("sentinel|master", 1202, 3, "Describe the node that clients should use"),
  sentinel_spec(
    "sentinel|masters", 1203, 2,
    "Describe the node that clients should use, once for each of resp.sentinel_names"),
  sentinel_spec("sentinel|replicas", 1204, 3, "Always empty; every node accepts writes"),
  sentinel_spec(
    "sentinel|sentinels", 1205, 3,
    "List the other nodes that serve the databases of this port"),
  sentinel_spec("sentinel|slaves", 1206, 3, "Always empty; every node accepts writes"),
};

constexpr auto slowlog_subcommands = std::array{
  spec(
    "slowlog|get", id::slowlog_get, -2, "admin loading stale", no_keys, kind::server,
    "server", "2.2.12", "Always empty; slow commands are not recorded"),
  spec(
    "slowlog|len", id::slowlog_len, 2, "admin loading stale", no_keys, kind::server,
    "server", "2.2.12", "Always 0; slow commands are not recorded"),
  spec(
    "slowlog|reset", id::slowlog_reset, 2, "admin loading stale", no_keys, kind::server,
    "server", "2.2.12", "Accepted for tools; has no effect"),
};

constexpr auto port_rows = std::array{
  spec(
    "acl", id::acl, -2, "", no_keys, kind::server, "server", "6.0.0",
    "Ask who is logged in", acl_subcommands),
  spec(
    "asking", id::asking, 1, "fast", no_keys, kind::connection, "cluster", "3.0.0",
    "Accepted for cluster clients; has no effect"),
  spec(
    "auth", id::auth, -2, greeting_flags, no_keys, kind::connection, "connection",
    "1.0.0", "Log in on this connection"),
  spec(
    "call", id::call, -3, "noscript", no_keys, kind::connection, "generic", "7.0.0",
    R"(Call a method of a service: CALL hello.Greeter Greet {"name":"x"})"),
  spec(
    "client", id::client, -2, "", no_keys, kind::connection, "connection", "2.4.0",
    "Inspect, name and close connections", client_subcommands),
  spec(
    "cluster", id::cluster, -2, "", no_keys, kind::cluster, "cluster", "3.0.0",
    "Ask about nodes and slots", cluster_subcommands),
  spec(
    "command", id::command, -1, "loading stale", no_keys, kind::server, "server",
    "2.8.13", "Describe the commands that this port knows", command_subcommands),
  spec(
    "config", id::config, -2, "", no_keys, kind::server, "server", "2.0.0",
    "Read and change settings", config_subcommands),
  spec(
    "discard", id::discard, 1, transaction_flags, no_keys, kind::connection,
    "transactions", "2.0.0", "Drop the commands that were queued since MULTI"),
  spec(
    "echo", id::echo, 2, "loading stale fast", no_keys, kind::connection, "connection",
    "1.0.0", "Reply with the argument, unchanged"),
  spec(
    "exec", id::exec, 1, "noscript loading stale skip_slowlog", no_keys, kind::connection,
    "transactions", "1.2.0",
    "Execute the commands that were queued since MULTI, atomically"),
  spec(
    "hello", id::hello, -1, greeting_flags, no_keys, kind::connection, "connection",
    "6.0.0", "Choose RESP2 or RESP3, optionally log in, and describe the server"),
  spec(
    "info", id::info, -1, "loading stale", no_keys, kind::server, "server", "1.0.0",
    "Report on this node and the data, in sections of text"),
  spec(
    "lastsave", id::lastsave, 1, "loading stale fast", no_keys, kind::server, "server",
    "1.0.0", "Return the present time, because every acknowledged write is on disk"),
  spec(
    "latency", id::latency, -2, "", no_keys, kind::server, "server", "2.8.13",
    "Answer tools that ask for latencies", latency_subcommands),
  spec(
    "monitor", id::monitor, 1, admin_flags, no_keys, kind::server, "server", "1.0.0",
    "Receive the commands that clients send to any node"),
  spec(
    "multi", id::multi, 1, transaction_flags, no_keys, kind::connection, "transactions",
    "1.2.0", "Queue the following commands until EXEC"),
  spec(
    "ping", id::ping, -1, "fast", no_keys, kind::connection, "connection", "1.0.0",
    "Reply with PONG, or with the argument"),
  spec(
    "quit", id::quit, -1, greeting_flags, no_keys, kind::connection, "connection",
    "1.0.0", "Reply with OK, then disconnect"),
  spec(
    "readonly", id::readonly, 1, "loading stale fast", no_keys, kind::connection,
    "cluster", "3.0.0", "Let any replica answer this connection's reads"),
  spec(
    "readwrite", id::readwrite, 1, "loading stale fast", no_keys, kind::connection,
    "cluster", "3.0.0", "Send this connection's reads to the masters again"),
  spec(
    "reset", id::reset, 1, greeting_flags, no_keys, kind::connection, "connection",
    "6.2.0", "Return the connection to the state of a new one"),
  spec(
    "role", id::role, 1, "noscript loading stale fast", no_keys, kind::server, "server",
    "2.8.12", "Reports a master, because every node accepts writes"),
  spec(
    "select", id::select, 2, "loading stale fast", no_keys, kind::connection,
    "connection", "1.0.0", "Use the database with this number from now on"),
  container_spec(
    "sentinel", 1200, "sentinel", "2.8.4", "Tell Sentinel's clients which node to use",
    sentinel_subcommands),
  spec(
    "slowlog", id::slowlog, -2, "", no_keys, kind::server, "server", "2.2.12",
    "Answer tools that ask for slow commands", slowlog_subcommands),
  spec(
    "time", id::time, 1, "loading stale fast", no_keys, kind::server, "server", "2.6.0",
    "Return the time of day of this node"),
  spec(
    "unwatch", id::unwatch, 1, transaction_flags, no_keys, kind::connection,
    "transactions", "2.2.0", "Undo every WATCH of this connection"),
  spec(
    "wait", id::wait, 3, "noscript", no_keys, kind::connection, "generic", "3.0.0",
    "Block until enough slaves have this connection's writes, or time runs out"),
  spec(
    "watch", id::watch, -2, transaction_flags, all_keys, kind::connection, "transactions",
    "2.2.0", "Let the next EXEC fail if one of the keys changes"),
};

} // namespace

std::span<const command_spec> port_commands() { return port_rows; }

} // namespace troupe::router::redis
