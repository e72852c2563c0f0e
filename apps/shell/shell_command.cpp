#include "apps/shell/shell_command.hpp"

#include "actors/base/config.hpp"
#include "apps/base/key_command.hpp"
#include "apps/shell/shell.hpp"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

namespace troupe::apps {

app_command shell_command() {
  using namespace std::chrono_literals;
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
      return run_shell(*x);
    },
    .details
    = "Without -c it reads commands from stdin: on a terminal with a prompt, history and\n"
      "completion. 'shell -c help' lists the commands. Exit codes: 1 a command failed,\n"
      "2 it was wrong, 3 no node could be reached."};
}

} // namespace troupe::apps
