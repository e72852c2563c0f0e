/// Lists and parses the commands of the admin shell: the connected node's, and a few of its own.
/// A node describes its commands (actors/parts/command.hpp), for parsing, help, completion and
/// suggestions. The shell itself executes `help`, `quit`, and `inject` and `heal` (test faults).
#pragma once

#include "actors/parts/shell_wire.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps::shell {

using description = parts::v1::Command; ///< A command's name, parameters, flags and help.

using parts::check_arguments;
using parts::find_flag;
using parts::find_parameter;
using parts::usage_of;

class command_list {
public:
  /// Adds the shell's own commands to those of a node.
  explicit command_list(std::vector<description> of_node);

  [[nodiscard]] const std::vector<description>& all() const { return all_; }
  [[nodiscard]] std::vector<std::string> names() const;

  /// Returns null when there is no such command.
  [[nodiscard]] const description* find(std::string_view name) const;

private:
  std::vector<description> all_;
};

/// The commands of nodes that run this program. Used for `help` when no node is reachable.
[[nodiscard]] std::vector<description> commands_of_program();

/// A parsed line that the user has typed: the command, and its arguments and flags.
struct typed_command {
  description what;
  parts::invocation given;
};

/// Parses a line that is not blank. Fails with ec::invalid_argument, naming the wrong
/// word and the most similar valid one.
[[nodiscard]] expected<typed_command>
parse_line(const command_list& commands, std::string_view line);

/// Whether `line` contains no command: it is blank or a comment (#).
[[nodiscard]] bool is_blank_line(std::string_view line);

} // namespace troupe::apps::shell
