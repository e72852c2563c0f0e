/// Builds the rows of the table of Redis commands: name, arity, keys and functions of each.
/// To add a command on data, add a row and its functions to the file of its group, such as
/// `string_commands.cpp`. Its number must be free in all of them.
#pragma once

#include "router/redis/commands/command_table.hpp"
#include "router/redis/protocol/reply.hpp"

#include <span>
#include <type_traits>

namespace troupe::router::redis {

/// The limits on values and replies, which the function of each command gets.
using bounds = string_evaluator_config;

inline constexpr auto one_key = key_positions{1, 1, 1}; ///< First key, last key, step.
inline constexpr auto all_keys = key_positions{1, -1, 1};
inline constexpr auto keys_with_values = key_positions{1, -1, 2};

/// Builds the row of a read or write; `number` is its id. A command with options or numbers needs
/// `parse` for them, and `verbatim_count`: how many leading arguments go to the shard unparsed.
/// @param execute the `answer_function` of a read, or the `evaluate_function` of a write
template <class Function>
constexpr command_spec data_spec(
  std::string_view name, std::uint16_t number, int arity, std::string_view flags,
  key_positions keys, std::string_view group, std::string_view since,
  std::string_view summary, Function execute,
  command_spec::parse_function parse = nullptr, std::size_t verbatim_count = 0) {
  const auto id = command_id{number};
  const auto kind = is_read(id) ? command_kind::read : command_kind::write;
  auto result
    = command_spec{name, id, arity, flags, keys, kind, group, since, summary, {}};
  if constexpr (std::is_same_v<Function, command_spec::answer_function>)
    result.answer = execute;
  else
    result.evaluate = execute;
  result.parse = parse;
  result.verbatim_count = verbatim_count;
  return result;
}

/// Adds a function that finds the keys, for a command whose keys have no fixed positions.
[[nodiscard]] constexpr command_spec
with_keys(command_spec::keys_function find, command_spec x) {
  x.find_keys = find;
  return x;
}

/// Marks a command whose reply is random, so that the port sends a seed with it.
constexpr command_spec with_seed(command_spec x) {
  x.is_random = true;
  return x;
}

/// The row of a command such as XGROUP. The rows of its subcommands are `data_spec`s with names
/// like "xgroup|create". Their arguments begin with the subcommand.
/// @param number an id outside the ranges of reads and writes
[[nodiscard]] constexpr command_spec container_spec(
  std::string_view name, std::uint16_t number, std::string_view group,
  std::string_view since, std::string_view summary,
  std::span<const command_spec> subcommands) {
  return {name,    command_id{number}, -2, "", {}, command_kind::server, group, since,
          summary, subcommands};
}

/// Takes back the part of a reply that begins at `begin`, and appends an error instead.
inline void replace_by_error(std::string& out, std::size_t begin, std::string_view text) {
  out.resize(begin);
  put_error(out, text);
}

// The rows of each file.
[[nodiscard]] std::span<const command_spec> bitmap_commands();
[[nodiscard]] std::span<const command_spec> blocking_commands();
[[nodiscard]] std::span<const command_spec> copy_commands();
[[nodiscard]] std::span<const command_spec> database_commands();
[[nodiscard]] std::span<const command_spec> hash_commands();
[[nodiscard]] std::span<const command_spec> hyperloglog_commands();
[[nodiscard]] std::span<const command_spec> import_commands();
[[nodiscard]] std::span<const command_spec> key_commands();
[[nodiscard]] std::span<const command_spec> lcs_commands();
[[nodiscard]] std::span<const command_spec> lease_commands();
[[nodiscard]] std::span<const command_spec> list_commands();
[[nodiscard]] std::span<const command_spec> object_commands();
[[nodiscard]] std::span<const command_spec> port_commands();
[[nodiscard]] std::span<const command_spec> pubsub_commands();
[[nodiscard]] std::span<const command_spec> script_commands();
[[nodiscard]] std::span<const command_spec> set_commands();
[[nodiscard]] std::span<const command_spec> sort_commands();
[[nodiscard]] std::span<const command_spec> sorted_set_commands();
[[nodiscard]] std::span<const command_spec> sorted_set_range_commands();
[[nodiscard]] std::span<const command_spec> sorted_set_union_commands();
[[nodiscard]] std::span<const command_spec> stream_commands();
[[nodiscard]] std::span<const command_spec> stream_group_commands();
[[nodiscard]] std::span<const command_spec> stream_pending_commands();
[[nodiscard]] std::span<const command_spec> stream_read_commands();
[[nodiscard]] std::span<const command_spec> string_commands();
[[nodiscard]] std::span<const command_spec> summary_commands();
[[nodiscard]] std::span<const command_spec> transaction_commands();
[[nodiscard]] std::span<const command_spec> unsupported_commands();

} // namespace troupe::router::redis
