#include "actors/base/address.hpp"
#include "actors/base/config.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/parts/readable.hpp"
#include "apps/base/connection.hpp"
#include "apps/base/key_command.hpp"
#include "apps/shell/completion.hpp"
#include "apps/shell/history_file.hpp"
#include "apps/shell/interpreter.hpp"
#include "apps/shell/line_editor.hpp"
#include "apps/shell/subcommands.hpp"
#include "monitor/alerts/alerts.pb.h"

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <unistd.h>

namespace troupe::apps {

namespace {

// `troupe shell`: runs commands on a cluster, as a client of the link protocol.
//
// The commands come from the command line, from a terminal (with editing, history and
// completion), or from standard input, one per line.

struct shell_options {
  /// Link address of a node.
  actors::address address{"127.0.0.1", 7400};

  /// Run in order until one fails. Empty: commands are read from stdin.
  std::vector<std::string> commands;

  /// Whether to print one line of JSON for each successful command.
  bool as_json = false;

  /// Limit for connecting, and for each reply.
  std::chrono::milliseconds deadline{5'000};
};

using namespace std::chrono_literals;
using shell::exit_status;

// A longer wait for a completion would disturb the user.
constexpr auto completion_deadline = duration{300ms};

// The catalog may have no master, which is worth a short wait.
constexpr auto alerts_deadline = duration{1s};

bool wants_colour() {
  const auto* no_colour = std::getenv("NO_COLOR");
  return ::isatty(STDOUT_FILENO) != 0 && (no_colour == nullptr || *no_colour == '\0');
}

/// Prints the question to stderr, because stdout may be a file.
bool confirmed_on_terminal(const std::string& question) {
  std::cerr << parts::printable(question) << " [y/N] " << std::flush;
  auto line = std::string{};
  std::getline(std::cin, line);
  return line == "y" || line == "Y" || line == "yes";
}

/// Says why a line of a script cannot be read.
std::optional<std::string> script_mistake(std::string_view line) {
  const auto may_have_any_bytes = shell::is_blank_line(line) && !refuse_utf16(line, {});
  if (auto other = find_other_encoding(line, "the script"); other && !may_have_any_bytes)
    return std::move(other->sentence);
  // After a comment, the rest of such a script would be skipped.
  if (without_spaces(line).find('\r') != std::string_view::npos)
    return "the lines end with CR alone; save the script with LF or CRLF";
  return std::nullopt;
}

class shell_run {
public:
  explicit shell_run(const shell_options& options)
      : options_{options},
        place_{connection_, to_string(options.address), options.deadline, std::cerr},
        interpreter_{
          place_, shell::output_form{options.as_json, wants_colour()},
          ::isatty(STDIN_FILENO) != 0 ? confirmed_on_terminal : shell::confirmation{},
          std::cout, std::cerr} {}

  exit_status run() {
    if (!options_.commands.empty())
      return run_given();
    return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0 ? converse()
                                                                       : run_lines();
  }

private:
  /// Parses all commands before it runs the first one. So a syntax error in the last
  /// command does not leave the others executed.
  exit_status run_given() {
    auto calls = std::vector<shell::typed_command>{};
    for (const auto& line : options_.commands) {
      auto call = shell::parse_line(place_.commands(), line);
      if (!call)
        return interpreter_.report(call.error(), exit_status::misuse);
      calls.push_back(std::move(*call));
    }
    auto status = exit_status::ok;
    for (auto call = calls.begin(); call != calls.end() && may_go_on(status); ++call)
      status = interpreter_.run(*call);
    return status;
  }

  exit_status run_lines() {
    auto status = exit_status::ok;
    auto number = 0;
    for (auto text = std::string{}; may_go_on(status) && std::getline(std::cin, text);) {
      ++number;
      // A byte order mark can begin any line, after `cat a b`.
      const auto line = without_byte_order_mark(text);
      if (const auto why = script_mistake(line))
        return interpreter_.report(
          fail(ec::invalid_argument, fmt::format("standard input:{}: {}", number, *why)),
          exit_status::misuse);
      if (!shell::is_blank_line(line))
        status = interpreter_.run(line);
    }
    return status;
  }

  [[nodiscard]] bool may_go_on(exit_status status) const {
    return status == exit_status::ok && !interpreter_.finished();
  }

  exit_status converse() {
    if (const auto failure = place_.reach())
      return interpreter_.report(failure, exit_status::unconnected);
    auto editor
      = shell::line_editor{[this](std::string_view line) { return completion_of(line); }};
    recall(editor);
    mention_alerts();
    while (!interpreter_.finished()) {
      const auto line = editor.read(prompt());
      if (!line) {
        std::cout << '\n';
        break;
      }
      if (shell::is_blank_line(*line))
        continue;
      keep(*line, editor);
      // The error was printed, and the user can continue.
      static_cast<void>(interpreter_.run(*line));
    }
    return exit_status::ok;
  }

  void mention_alerts() {
    const auto reply = connection_.ask(alerts::v1::AlertsQuery{}, alerts_deadline);
    const auto count = reply ? reply->alerts_size() : 0;
    if (count > 0)
      std::cout << count << (count == 1 ? " alert" : " alerts") << ": type alerts"
                << std::endl;
  }

  [[nodiscard]] std::string prompt() {
    const auto lost = static_cast<bool>(place_.reach());
    const auto& node = place_.node();
    return (node ? parts::printable(node->name.value()) : "") + (lost ? " (gone)" : "")
           + "> ";
  }

  shell::completion completion_of(std::string_view line) {
    return shell::complete(
      place_.commands(), line, [this](std::string_view kind, std::string_view typed) {
        auto query = parts::v1::NamesQuery{};
        query.set_kind(std::string{kind});
        query.set_typed(std::string{typed});
        const auto reply = connection_.ask(query, completion_deadline);
        return reply
                 ? std::vector<std::string>{reply->names().begin(), reply->names().end()}
                 : std::vector<std::string>{};
      });
  }

  void recall(shell::line_editor& editor) {
    const auto lines = history_.load();
    if (!lines)
      return complain_of_history(lines.error());
    for (const auto& line : *lines)
      editor.remember(line);
  }

  void keep(const std::string& line, shell::line_editor& editor) {
    editor.remember(line);
    if (const auto failure = history_.append(line))
      complain_of_history(failure);
  }

  void complain_of_history(const error& why) {
    std::cerr << "note: this shell keeps no history: " << render(why) << '\n';
    history_ = shell::history_file{""};
  }

  const shell_options& options_;
  connection connection_;
  shell::place place_;
  shell::interpreter interpreter_;
  shell::history_file history_{shell::history_path()};
};

} // namespace

app_command shell_command() {
  auto x = std::make_shared<shell_options>();
  auto flags = std::vector<app_flag>{
    {"--connect", "HOST:PORT", "link address of a node", &x->address},
    {"-c,--command", "COMMAND", "run this command; may be given several times",
     &x->commands},
    {"--timeout", "TIME", "time to wait for each answer", &x->deadline},
    {"--json", "", "answer in JSON, one line for each command", &x->as_json},
    key_file_flag()};
  return {
    .name = "shell",
    .about = "operate a cluster from a prompt",
    .flags = std::move(flags),
    .run = [x]() -> expected<int> {
      if (const auto failure = check_range("--timeout", x->deadline, 1ms, 1h))
        return fail(ec::invalid_argument, sentence_of(failure));
      return static_cast<int>(shell_run{*x}.run());
    },
    .details
    = "Without -c it reads commands from stdin: on a terminal with a prompt, history and\n"
      "completion. 'shell -c help' lists the commands. Exit codes: 1 a command failed,\n"
      "2 it was wrong, 3 no node could be reached."};
}

} // namespace troupe::apps
