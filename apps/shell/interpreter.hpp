/// Parses commands, runs them and prints the results. Errors have the form "error: code:
/// sentence".
#pragma once

#include "apps/node/parts.hpp"
#include "apps/shell/command.hpp"
#include "apps/shell/place.hpp"

#include <functional>
#include <ostream>
#include <string>
#include <string_view>

namespace troupe::apps::shell {

/// The result of a command, and the exit code of the shell.
enum class exit_status : int {
  ok = 0,
  failed = 1,      ///< The node refused the command, or did not answer.
  misuse = 2,      ///< The command or its arguments are wrong. Nothing was done.
  unconnected = 3, ///< No node could be reached. Nothing was done.
};

struct output_form {
  bool as_json = false; ///< Prints one line of JSON for each successful command.
  bool coloured = false;
};

/// Asks the user a yes-or-no question. Returns true for yes.
using confirmation = std::function<bool(const std::string& question)>;

class interpreter {
public:
  /// Without `confirm`, commands run without confirmation. All references must outlive
  /// this object.
  interpreter(
    place& where, output_form form, confirmation confirm, std::ostream& out,
    std::ostream& errors);

  [[nodiscard]] exit_status run(std::string_view line);
  [[nodiscard]] exit_status run(const typed_command& x);

  /// Whether the command `quit` was run.
  [[nodiscard]] bool finished() const { return finished_; }

  /// Prints `why`, and returns `status`.
  exit_status report(const error& why, exit_status status);

private:
  exit_status run_locally(const local_action& action, const parts::invocation& x);
  exit_status run_on_node(const typed_command& x);
  [[nodiscard]] expected<parts::v1::RunCommand::Reply> ask(const typed_command& x);
  [[nodiscard]] error check_meant(
    const typed_command& x, const std::optional<cluster::peer_identity>& meant) const;
  exit_status print(const parts::shown& x);

  place* where_;
  output_form form_;
  confirmation confirm_;
  std::ostream* out_;
  std::ostream* errors_;
  bool finished_ = false;
};

} // namespace troupe::apps::shell
