/// The commands that the port makes of WATCH and EXEC. Clients cannot name them.
///
/// A transaction is one command, and so one record of the log: atomic, and executed once.
/// docs/internals/formats/command.md describes its arguments.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <functional>
#include <map>
#include <span>
#include <string>

namespace troupe::router::redis {

class absent_watches;

/// What the master has reported for each key, as the reply of an integer.
using watched_keys = std::map<std::string, std::string, std::less<>>;

/// Its arguments are keys, and its reply is an array with the version of each.
[[nodiscard]] const command_spec& watch_versions_spec();

/// Tells `watches` of the keys that the evaluation of `x` deletes.
void end_absent_watches(
  const data_command& x, const storage::evaluation& done, absent_watches& watches);

/// Returns a write whose reply is that of EXEC.
/// @pre all keys belong to the slot that it is sent to, and no command has `data_flag::blocks`.
[[nodiscard]] storage::command encode_transaction(
  const watched_keys& watched, std::span<const data_command> commands,
  const command_origin& origin);

/// Tests the commands of a transaction, or else `x` itself.
[[nodiscard]] bool holds_for_all_commands(
  const data_command& x, const std::function<bool(const data_command&)>& test);

} // namespace troupe::router::redis
