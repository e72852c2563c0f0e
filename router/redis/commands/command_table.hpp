/// The table of Redis commands, searchable by name or number. Each `command_spec` is a *row* of it
/// (command_rows.hpp). The *port* is the node's Redis server: it parses requests, answers some
/// itself, and sends reads and writes to a shard, which runs them on its stored data (`live_rows`).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

struct data_command;
class live_rows;
struct string_evaluator_config;

/// Identifies a command. Reads (1 to 31, 256 to 511) and writes (32 to 127, 512 to 1023) have
/// no names here; their rows give the numbers. These are sent between nodes, so none is ever reused.
enum class command_id : std::uint16_t {
  // Answered at the port.
  auth = 128,
  call,
  client,
  client_getname,
  client_id,
  client_info,
  client_setinfo,
  client_setname,
  cluster,
  cluster_info,
  cluster_keyslot,
  cluster_myid,
  cluster_nodes,
  cluster_shards,
  cluster_slots,
  command,
  command_count,
  command_docs,
  command_getkeys,
  command_info,
  command_list,
  config,
  config_get,
  echo,
  hello,
  info,
  ping,
  quit,
  readonly,
  readwrite,
  select,
  wait,
  asking,
  client_kill,
  client_list,
  client_no_evict,
  client_reply,
  client_tracking,
  cluster_countkeysinslot,
  cluster_getkeysinslot,
  config_resetstat,
  config_set,
  discard,
  exec,
  latency,
  latency_histogram,
  latency_history,
  latency_latest,
  latency_reset,
  multi,
  reset,
  role,
  slowlog,
  slowlog_get,
  slowlog_len,
  slowlog_reset,
  time,
  unwatch,
  watch,
  acl,
  acl_whoami,
  client_unblock,
  lastsave,
  memory_stats,
  monitor,
};

/// An exclusive upper bound of all ids. Further commands that the port answers begin at 1024.
inline constexpr auto command_id_end = command_id{1280};

[[nodiscard]] constexpr bool is_read(command_id x) {
  return x < command_id{32} || (x >= command_id{256} && x < command_id{512});
}
[[nodiscard]] constexpr bool is_write(command_id x) {
  return !is_read(x)
         && (x < command_id::auth || (x >= command_id{512} && x < command_id{1024}));
}

enum class command_kind : std::uint8_t {
  read,       ///< Reads data.
  write,      ///< Changes data.
  connection, ///< Reads or changes the state of the connection.
  cluster,    ///< Reads the cluster's map.
  server,     ///< Describes the node.
};

/// Which arguments are keys: `first`, then every `step`-th up to `last`. A negative
/// `last` counts from the end: -1 is the last argument. `first` is 0 if there are no
/// keys.
struct key_positions {
  int first = 0;
  int last = 0;
  int step = 0;
};

/// The name of a command and its arguments.
using request_arguments = std::span<const std::string_view>;

struct command_spec {
  /// Changes `rows` and returns the reply. A command that fails changes nothing, but may
  /// delete rows that have expired.
  using evaluate_function = std::string (*)(
    const data_command& x, live_rows& rows, const string_evaluator_config& limits);

  /// Appends the reply to `out`. Changes nothing, but may delete rows that have expired.
  using answer_function = void (*)(
    const data_command& x, live_rows& rows, const string_evaluator_config& limits,
    std::string& out);

  /// Parses options into `out.flags` and `out.number`. Returns Redis's error, or "" if there is
  /// none.
  using parse_function = std::string (*)(request_arguments request, data_command& out);

  /// Returns the indexes of the keys among the arguments after the name. Only the number of
  /// arguments was checked (`accepts`); for invalid ones, the function may return no keys.
  using keys_function = std::vector<std::size_t> (*)(request_arguments arguments);

  std::string_view name; ///< In lower case; a subcommand is "container|subcommand".
  command_id id;
  int arity; ///< Number of arguments, including the name. If negative, the minimum.
  std::string_view flags; ///< As COMMAND reports them, separated by spaces.
  key_positions keys;
  command_kind kind;
  std::string_view group; ///< For COMMAND DOCS, such as "list".
  std::string_view since; ///< The Redis version that introduced the command.
  std::string_view summary;
  std::span<const command_spec> subcommands; ///< Ascending by name.

  // The functions of reads and writes:
  evaluate_function evaluate = nullptr; ///< Executes writes.
  answer_function answer = nullptr;     ///< Executes reads.
  parse_function parse = nullptr;       ///< Null if all arguments are sent verbatim.
  /// How many arguments after the name are sent verbatim, keys first; 0: all. `parse`
  /// reads the others.
  std::size_t verbatim_count = 0;
  /// The reply is random. The port sends a different number with each request, as a seed.
  bool is_random = false;
  /// For keys that `keys` cannot describe, such as those of ZUNION. COMMAND still reports `keys`.
  keys_function find_keys = nullptr;

  /// Whether a request may have that many arguments, including the name.
  [[nodiscard]] bool accepts(std::size_t argument_count) const;
  /// Whether `flags` has this word. A row with "internal" is found only by its number.
  [[nodiscard]] bool has_flag(std::string_view word) const;
  /// Whether it reads or writes data.
  [[nodiscard]] bool is_data() const {
    return kind == command_kind::read || kind == command_kind::write;
  }
};

/// All commands, ascending by name.
[[nodiscard]] std::span<const command_spec> all_commands();

/// Returns null if there is no such read or write.
[[nodiscard]] const command_spec* find_data_command(command_id id);

/// Finds a command by its name in any letter case. Returns null if there is none.
[[nodiscard]] const command_spec* find_command(std::string_view name);

/// Finds a subcommand by its own name, "slots" of "cluster|slots", in any letter case.
/// Returns null if there is none.
[[nodiscard]] const command_spec*
find_subcommand(const command_spec& container, std::string_view name);

/// A hint that is added to the errors of unsupported commands such as SAVE and SYNC.
inline constexpr auto export_remedy = "'troupe redis export FILE' writes an RDB file";

struct command_lookup {
  const command_spec* spec = nullptr;
  std::string failure; ///< If `spec` is null: why, in the words of Redis.
};

/// Finds the command or subcommand of a request, and checks the number of arguments.
/// @pre `request` is not empty.
[[nodiscard]] command_lookup look_up_command(request_arguments request);

/// Calls `visit(key)` for each key, in order.
/// @pre `arguments` are those after the name, and as many as `spec` accepts.
template <class Visit>
void for_each_key(const command_spec& spec, request_arguments arguments, Visit visit) {
  if (spec.find_keys != nullptr) {
    for (const auto index : spec.find_keys(arguments))
      visit(arguments[index]);
    return;
  }
  if (spec.keys.first == 0)
    return;
  auto count = static_cast<int>(arguments.size());
  auto last = spec.keys.last < 0 ? count + spec.keys.last : spec.keys.last - 1;
  for (auto i = spec.keys.first - 1; i <= last; i += spec.keys.step)
    visit(arguments[static_cast<std::size_t>(i)]);
}

} // namespace troupe::router::redis
