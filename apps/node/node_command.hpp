/// The subcommand `troupe node`, which runs a server, and the generated docs of its settings.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/node/service_environment.hpp"

#include <functional>
#include <ostream>
#include <string>

namespace troupe::apps {

/// A command that runs a node with the services that `services` creates.
/// @param own_config_file Finds this machine's config file, which `--check` suggests if given none.
/// @param with_settings Whether to add a flag for each setting, which dominates start-up time.
[[nodiscard]] app_command node_command(
  service_maker services, std::function<std::string()> own_config_file = {},
  bool with_settings = true);

/// Prints all settings, each with a short description and its default.
void print_keys(std::ostream& out);

/// Print a config file with defaults and descriptions: of the common settings, or of all.
void print_common_example(std::ostream& out);
void print_example(std::ostream& out);

/// Prints docs/reference/settings.md, with all settings in tables.
void print_reference(std::ostream& out);

} // namespace troupe::apps
