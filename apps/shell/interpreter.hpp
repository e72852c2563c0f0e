/// The interpreter of the admin shell (`troupe shell`): parses commands, runs them and prints the
/// results. Errors have the form "error: code: sentence".
#pragma once

#include "apps/base/admin_client.hpp"
#include "apps/node/parts.hpp"
#include "apps/shell/command.hpp"

#include <functional>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::apps::shell {

/// The shell's connection to the node that executes its commands. When that node fails or leaves,
/// the client switches to another one, and this class tells the user which.
class place {
public:
  /// `reach` will connect to `address`. Prints a note to `notes` when the node changes.
  place(admin_client& client, std::string address, duration deadline, std::ostream& notes)
      : client_{&client}, address_{std::move(address)}, deadline_{deadline}, notes_{
                                                                               &notes} {}

  /// Connects if there is no connection, to another node if necessary. Fails with the
  /// client's error.
  [[nodiscard]] error reach();

  /// The node to which the last successful `reach` connected. None before that, and after
  /// `node_ended`.
  [[nodiscard]] const std::optional<cluster::peer_identity>& node() const {
    return node_;
  }

  /// Call this after a command that ends the node, so that `reach` does not report its loss.
  void node_ended() {
    node_.reset();
    commands_are_of_node_ = false; // The next node may run another version.
  }

  [[nodiscard]] admin_client& client() { return *client_; }
  [[nodiscard]] duration deadline() const { return deadline_; }

  /// The commands of the node. May block to connect and ask; if that fails, returns the last known
  /// commands, or else those of this program.
  [[nodiscard]] const command_list& commands();

private:
  admin_client* client_;
  std::string address_; ///< Empty after the first connection.
  duration deadline_;
  std::ostream* notes_;
  std::optional<cluster::peer_identity> node_;
  std::optional<command_list> commands_;
  bool commands_are_of_node_ = false;
};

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
  /// Without `confirm`, commands run without confirmation. All references must outlive this object.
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
