/// Describes the commands of `troupe shell`, the operator's CLI. Each module defines its own.
///
/// A typical command calls one rpc and shows the reply:
///
///     {.name = "members", .about = "list the members of the cluster",
///      .run = showing(ask_members, view_members)}
///
/// The shell requests these descriptions from the node, so an older shell can use the
/// commands of a newer node.
#pragma once

#include "actors/parts/json.hpp"
#include "actors/parts/rpc.hpp"
#include "actors/parts/text_table.hpp"

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::parts {

/// A positional argument of a command.
struct parameter {
  std::string_view name; ///< Shown in the help: SERVICE.
  /// The kind of the `name_source` that completes the argument. Empty: no completion.
  std::string_view kind{};
  bool required = false; ///< Required parameters precede optional ones.
  bool repeated = false; ///< It is the last one, and can be given several times.
};

struct flag {
  std::string_view name;    ///< "--minutes"
  std::string_view value{}; ///< Shown in the help: N. Empty: the flag takes no value.
};

/// The arguments and flags of a command as the user typed them.
struct invocation {
  std::vector<std::string> arguments;
  std::map<std::string, std::string, std::less<>> flags; ///< Names and values.
  std::string user{}; ///< Who has typed it, according to the shell: "ann@desk". Or empty.

  [[nodiscard]] std::string first_argument() const; ///< Empty if there is none.
  [[nodiscard]] bool has_flag(std::string_view name) const;
  [[nodiscard]] std::string value_of(std::string_view flag) const; ///< Or empty.
};

/// The result of a command, as JSON for programs and as a table for people.
struct shown {
  std::string json;
  text_table text;
};

/// Starts a command, which calls `done` with its result. If the arguments are wrong, it
/// returns an error, does nothing, and does not call `done`.
using command_run
  = std::function<error(const rpc_context&, const invocation&, receiver<shown> done)>;

/// What a command changes. Commands that change something are never repeated automatically.
enum class command_effect {
  none,    ///< Nothing. If the node fails, the shell repeats the command on another node.
  cluster, ///< The cluster. Any node can execute the command.
  node,    ///< The node that the shell is connected to.
};

struct command {
  std::string_view name;
  std::vector<parameter> parameters{};
  std::vector<flag> flags{};
  std::string_view about;     ///< One line without a full stop.
  std::string_view details{}; ///< Whole sentences, or empty.
  command_effect effect = command_effect::none;
  /// Asked before running, after the node's name: "will end. Continue?" Empty: no confirmation.
  std::string_view confirmation{};
  bool ends_node = false; ///< The command shuts a node down.
  command_run run{};
};

/// Makes a `command_run` that sends the rpc returned by `ask`, and converts the reply with `view`.
template <class Query, class Shown>
[[nodiscard]] command_run showing(
  expected<Query> (*ask)(const invocation&),
  Shown (*view)(const typename Query::Reply&, const invocation&)) {
  return [ask, view](const rpc_context& in, const invocation& x, receiver<shown> done) {
    const auto query = ask(x);
    if (!query)
      return query.error();
    in.ask(*query, [=, done = std::move(done)](const expected<typename Query::Reply>& y) {
      if (y)
        done(view(*y, x));
      else
        done(y.error());
    });
    return error{};
  };
}

/// Makes a `command_run` whose request has no fields.
template <class Query, class Shown>
[[nodiscard]] command_run
showing(Shown (*view)(const typename Query::Reply&, const invocation&)) {
  return showing<Query, Shown>(
    [](const invocation&) { return expected<Query>{Query{}}; }, view);
}

/// Provides tab completion for parameters of one `kind`. `typed` is the user's input so far.
struct name_source {
  std::string_view kind;
  std::function<void(
    const rpc_context&, std::string_view typed, receiver<std::vector<std::string>>)>
    names;
};

/// Makes a source that extracts the names from the reply to an rpc without fields.
template <class Query>
[[nodiscard]] name_source names_from(
  std::string_view kind, std::vector<std::string> (*names)(
                           const typename Query::Reply&, std::string_view typed)) {
  return {
    kind, [names](
            const rpc_context& in, std::string_view typed,
            receiver<std::vector<std::string>> done) {
      in.ask(
        Query{}, [names, typed = std::string{typed},
                  done = std::move(done)](const expected<typename Query::Reply>& x) {
          if (x)
            done(names(*x, typed));
          else
            done(x.error());
        });
    }};
}

/// Handlers for the rpcs of the service `Shell`: list the commands, run a command, complete a name.
[[nodiscard]] std::vector<rpc>
shell_rpcs(std::vector<command> commands, std::vector<name_source> names);

/// A `flag::value` that marks a file name: the shell reads the file, and passes it on in Base64.
inline constexpr auto binary_file_value = std::string_view{"FILE.pb"};

} // namespace troupe::parts
