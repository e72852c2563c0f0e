#include "apps/entry/entry.hpp"

#include "apps/backup/commands.hpp"
#include "apps/base/build_words.hpp"
#include "apps/base/key_command.hpp"
#include "apps/entry/command_line.hpp"
#include "apps/lab/run/chaos_command.hpp"
#include "apps/lab/run/sim_command.hpp"
#include "apps/local/local_commands.hpp"
#include "apps/node/node_command.hpp"
#include "apps/redis/commands.hpp"
#include "apps/shell/key_rotation.hpp"
#include "apps/shell/rules_command.hpp"
#include "apps/shell/shell_command.hpp"

#include <cstdlib>
#include <iostream>

namespace troupe::apps {

int run(int argc, char** argv, const app& app) {
  // With its path, so that a command that repeats a failed run can be pasted.
  const auto typed = argc > 0 ? std::string{argv[0]} : app.name;
  auto commands = std::vector{
    node_command(app.services),
    up_command(),
    down_command(),
    shell_command(),
    rules_command(),
    backup_command(),
    restore_command(),
    redis_command(),
    key_command({key_list_command(), key_rotate_command()}),
    lab::sim_command(typed, app.services, app.workload),
    lab::chaos_command(typed, app.workload)};
  commands.push_back(
    {.name = "version", .about = "print the version", .run = [&app]() -> expected<int> {
       std::cout << app.name << ' ' << program_version() << '\n';
       return EXIT_SUCCESS;
     }});
  commands.insert(commands.end(), app.commands.begin(), app.commands.end());
  return run_command_line(app.name, commands, argc, argv);
}

} // namespace troupe::apps
