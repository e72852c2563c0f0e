/// The rows of the table of commands.
///
/// To add a command on data, add a row and its functions to the file of its group, such as
/// `string_commands.cpp`. Its number must be free in all of them.
#pragma once

#include "router/redis/commands/command_table.hpp"

#include <span>

namespace troupe::router {

inline constexpr auto one_key = key_positions{1, 1, 1};
inline constexpr auto all_keys = key_positions{1, -1, 1};
inline constexpr auto keys_with_values = key_positions{1, -1, 2};

/// The row of a read or write. Commands with options or numbers need `parse` and
/// `verbatim_count`; see `command_spec`.
constexpr command_spec data_spec(
  std::string_view name, std::uint8_t number, int arity, std::string_view flags,
  key_positions keys, std::string_view group, std::string_view since,
  std::string_view summary, command_spec::evaluate_function evaluate,
  command_spec::parse_function parse = nullptr, std::size_t verbatim_count = 0) {
  const auto id = command_id{number};
  const auto kind = is_read(id) ? command_kind::read : command_kind::write;
  auto result
    = command_spec{name, id, arity, flags, keys, kind, group, since, summary, {}};
  result.evaluate = evaluate;
  result.parse = parse;
  result.verbatim_count = verbatim_count;
  return result;
}

/// Of Redis's group "string".
[[nodiscard]] std::span<const command_spec> string_commands();

/// Of Redis's group "generic": for rows of any type.
[[nodiscard]] std::span<const command_spec> key_commands();

/// Those that copy a whole value to another key, or out of the database and back.
[[nodiscard]] std::span<const command_spec> copy_commands();

/// Of Redis's group "hash": those on single fields, and those on many.
[[nodiscard]] std::span<const command_spec> hash_commands();
[[nodiscard]] std::span<const command_spec> hash_scan_commands();

/// Those that need no shard.
[[nodiscard]] std::span<const command_spec> port_commands();

} // namespace troupe::router
