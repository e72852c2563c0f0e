/// The actions (subcommands) of the shell command `sql`, and the texts that they share. To add
/// some, return them from a function, and list it in `all_actions` of supervisor/sql_commands.cpp.
#pragma once

#include "actors/parts/command.hpp"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct action {
  std::string_view name;      ///< The first argument: "move".
  std::string_view arguments; ///< For the help: "DATABASE GROUP".
  std::string_view about;     ///< For the help: "moves a database to another group".
  parts::command_run run;     ///< Its first argument is `name`.
  std::vector<parts::flag> flags{}; ///< Several actions may have the same flag.

  /// Whether this action handles the invocation, if several have one name. Null: the fallback.
  bool (*takes)(const parts::invocation&) = nullptr;
};

/// The result of an action that only has a sentence: `{"text": ...}`.
[[nodiscard]] parts::shown shown_text(const std::string& text);

/// Splits a comma-separated list, such as "g1,g2".
[[nodiscard]] std::vector<std::string> names_in(std::string_view list);

[[nodiscard]] error no_such_group(const std::string& group);

/// Makes an action that sends the rpc which `ask` returns, and shows the `text` of its reply.
template <class Query>
[[nodiscard]] parts::command_run
showing_text(expected<Query> (*ask)(const parts::invocation&)) {
  return parts::showing<Query, parts::shown>(
    ask, [](const typename Query::Reply& x, const parts::invocation&) {
      return shown_text(x.text());
    });
}

/// Makes any bytes one line of UTF-8. After `characters_max`, it ends with "...".
[[nodiscard]] std::string
shown_line(std::string_view text, std::size_t characters_max = std::string_view::npos);

/// Returns the actions that move schemas between groups (a master server with its slaves).
[[nodiscard]] std::vector<action> move_actions();

/// Returns the actions that list, place and shard databases.
[[nodiscard]] std::vector<action> keeper_actions();

/// Calls `done` with a sentence for each job that has stopped. The list is empty if the keeper, the
/// node that coordinates jobs such as DDL on all shards, does not answer.
void ask_stopped_jobs(
  const parts::rpc_context& in, std::function<void(std::vector<std::string>)> done);

} // namespace troupe::sql
