#include "apps/node/node_command.hpp"

#include "apps/node/config_file.hpp"
#include "apps/node/config_keys.hpp"
#include "apps/node/exit_codes.hpp"
#include "apps/node/load_config.hpp"
#include "apps/node/run_node.hpp"
#include "apps/node/start_check.hpp"

#include <algorithm>
#include <cstdlib>
#include <initializer_list>
#include <iostream>
#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

/// Breaks `text` into lines of at most `width` characters that begin with `prefix`.
std::string wrapped(std::string_view text, const std::string& prefix, std::size_t width) {
  auto result = prefix;
  auto used = prefix.size();
  while (!text.empty()) {
    const auto word = text.substr(0, text.find(' '));
    if (used > prefix.size() && used + 1 + word.size() > width) {
      result += "\n" + prefix;
      used = prefix.size();
    }
    if (used > prefix.size()) {
      result += ' ';
      ++used;
    }
    result += word;
    used += word.size();
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return result + "\n";
}

/// The description of a key and its allowed range.
std::string description_of(const config_key& key) {
  return std::string{key.about}
         + (key.range.empty() ? "" : " Allowed: " + key.range + ".");
}

void print_settings(std::ostream& out, bool (*is_wanted)(const config_key&)) {
  constexpr auto width = std::size_t{95};
  const auto defaults = config_set{};
  out
    << "# Each has its default here. Copy the ones that you change into troupe.toml, and start the\n"
       "# node with 'troupe node --config troupe.toml'.\n"
       "#\n"
       "# A setting can come from four sources; later ones override earlier ones:\n"
       "#   default, file, environment (TROUPE_LINK_LISTEN), flag (--link.listen)\n"
       "#\n"
       "# Times need a unit (ms s min h d), and so do sizes (B KiB MiB GiB TiB). In the "
       "environment\n"
       "# and in flags, elements of lists are separated by commas. The node does not "
       "start with an\n"
       "# unknown key or an invalid value.\n"
       "#\n"
       "# This file is generated; 'make docs' updates it.\n";
  auto section = std::string_view{};
  for (const auto& key : config_keys()) {
    if (!is_wanted(key))
      continue;
    if (key.section != section)
      out << "\n[" << key.section << "]\n";
    else
      out << '\n';
    section = key.section;
    out << wrapped(description_of(key), "# ", width) << key.name << " = "
        << toml_value(key.print(defaults), key.kind) << '\n';
  }
}

/// The values of the command's flags.
struct node_flags {
  std::string config_file;
  bool wants_check = false;
  bool wants_keys = false;
  bool wants_common = false;
  bool wants_example = false;
  bool wants_reference = false;
  config_settings settings;
  std::function<std::string()> own_config_file;
};

void say_that_no_file_is_read(const node_flags& x) {
  std::cout
    << "no config file is read without --config, only defaults, variables and flags";
  if (const auto own = x.own_config_file ? x.own_config_file() : ""; !own.empty())
    std::cout << "; to check that of this machine, add --config " << own;
  std::cout << '\n' << std::flush;
}

expected<int> run(const node_flags& x, const service_maker& services) {
  using printer = void (*)(std::ostream&);
  for (const auto& [wanted, print] : std::initializer_list<std::pair<bool, printer>>{
         {x.wants_keys, print_keys},
         {x.wants_common, print_common_example},
         {x.wants_example, print_example},
         {x.wants_reference, print_reference}})
    if (wanted) {
      print(std::cout);
      return EXIT_SUCCESS;
    }
  if (x.wants_check && x.config_file.empty())
    say_that_no_file_is_read(x);
  const auto config
    = load_config({x.config_file, process_environment(), x.settings, host_name()});
  if (!config)
    return config.error();
  return x.wants_check ? run_check(*config) : run_node(*config, services);
}

std::string summary_with_default(const config_key& key) {
  const auto value = key.print(config_set{});
  return std::string{key.summary()}
         + (key.alias_of.empty() ? "" : " Alias of " + key.alias_of + ".")
         + (value.empty() ? "" : " [" + value + "]");
}

std::string help_group_of(std::string_view section) {
  static const auto groups = std::map<std::string_view, std::string>{
    {"cluster", "Cluster"},
    {"link", "Cluster"},
    {"membership", "Cluster"},
    {"storage", "Cluster"},
    {"tls", "Client ports"},
    {"resp", "Client ports"},
    {"http", "Client ports"},
    {"zookeeper", "Client ports"},
    {"front", "Reverse proxy"},
    {"acme", "Reverse proxy"},
    {"sql", "SQL"},
    {"backup", "Backups"}};
  const auto found = groups.find(section);
  return found == groups.end() ? "Node" : found->second;
}

/// Repeated flags of a list are joined with commas.
app_flag flag_of(const config_key& key, const std::shared_ptr<node_flags>& flags) {
  const auto full = "--" + key.full();
  const auto read = [&key, flags, full](const std::string& text) {
    const auto* before = flags->settings.find(key.main_name());
    const auto joined = before != nullptr && key.kind == key_kind::list;
    flags->settings.put(key, joined ? before->value + "," + text : text, "flag " + full);
    return error{};
  };
  return {
    key.flag.empty() ? full : std::string{key.flag} + "," + full,
    "",
    is_common(key) ? summary_with_default(key) : std::string{key.summary()},
    flag_target{read, key.kind == key_kind::truth, key.kind == key_kind::list},
    !is_common(key),
    help_group_of(key.section)};
}

} // namespace

app_command node_command(
  service_maker services, std::function<std::string()> own_config_file,
  bool with_settings) {
  auto x = std::make_shared<node_flags>();
  x->own_config_file = std::move(own_config_file);
  auto flags = std::vector<app_flag>{
    {"-c,--config", "FILE", "settings as in troupe.toml.example", &x->config_file},
    {"--check", "", "check the settings and the files that they name, and end",
     &x->wants_check},
    {"--help-keys", "", "list all settings with their defaults", &x->wants_keys},
    {"--common-config", "", "print a config file with the common settings",
     &x->wants_common},
    {"--example-config", "", "print a config file with all settings", &x->wants_example},
    {"--reference", "", "print docs/reference/settings.md", &x->wants_reference, true}};
  if (with_settings)
    for (const auto& key : keys_and_aliases())
      flags.push_back(flag_of(key, x));
  auto result = app_command{
    .name = "node",
    .about = "run a node in the foreground",
    .flags = std::move(flags),
    .run = [x, services = std::move(services)] { return run(*x, services); },
    .details
    = "These are the common settings; --help-keys lists all. Every setting of troupe.toml\n"
      "is also a flag (--link.idle_after '1 min') and an environment variable\n"
      "(TROUPE_LINK_IDLE_AFTER). Flags override variables, and variables override the file.\n"
      "\n"
      "Exit codes: 0 after a leave, 2 for a mistake of the configuration, 1 otherwise.\n"
      "SIGTERM makes the node leave. SIGUSR1 reopens the log, as does SIGHUP without a\n"
      "terminal."};
  result.failure_code
    = exit_mistake; // `run` fails only if the settings cannot be loaded.
  return result;
}

void print_keys(std::ostream& out) {
  auto width = std::size_t{0};
  for (const auto& key : keys_and_aliases())
    width = std::max(width, key.full().size());
  for (const auto& key : keys_and_aliases()) {
    const auto name = key.full();
    out << name << std::string(width + 2 - name.size(), ' ') << summary_with_default(key)
        << '\n';
  }
}

void print_common_example(std::ostream& out) {
  out
    << "# The common settings of a troupe node. 'troupe node --example-config' prints all.\n";
  print_settings(out, is_common);
}

void print_example(std::ostream& out) {
  out << "# Every setting of a troupe node.\n";
  print_settings(out, [](const config_key&) { return true; });
}

void print_reference(std::ostream& out) {
  const auto defaults = config_set{};
  out
    << "# Settings\n\n"
       "All settings of a node. Most operators need only those in bold. "
       "[troupe.toml.example](../../troupe.toml.example) is a config file with these, and says "
       "where settings come from. `troupe node --example-config` prints one with all. This "
       "page is generated; `make docs` updates it.\n\n"
       "An alias works like the name of its setting, in the file, as a flag and as an "
       "environment variable. Giving both names in one of these sources is an error.\n";
  auto section = std::string_view{};
  for (const auto& key : config_keys()) {
    if (key.section != section)
      out << "\n## " << key.section << "\n\n| key | default | meaning |\n|---|---|---|\n";
    section = key.section;
    const auto value = key.print(defaults);
    const auto* bold = is_common(key) ? "**" : "";
    out << "| " << bold << '`' << key.name << '`' << bold << " | "
        << (value.empty() ? "" : "`" + value + "`") << " | " << description_of(key)
        << (key.alias.empty() ? "" : fmt::format(" Alias: `{}`.", key.alias)) << " |\n";
  }
}

} // namespace troupe::apps
