#include "actors/base/text.hpp"
#include "actors/os/read_text.hpp"
#include "actors/os/system_error.hpp"
#include "apps/shell/subcommands.hpp"
#include "router/dubbo/import/translate.hpp"
#include "router/dubbo/import/yaml_tree.hpp"
#include "router/rules/rule_file.hpp"
#include "router/rules/rule_names.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <string>

#include <fmt/format.h>

namespace troupe::apps {

namespace {

struct rules_import_options {
  std::vector<std::string> paths;
  std::string settings_path;
  std::vector<std::string> applications;
  std::vector<std::string> arguments;
};

expected<dubbo::import_hints> hints_of(const rules_import_options& x) {
  auto result = dubbo::import_hints{};
  for (const auto& each : x.applications) {
    const auto sides = split(each, '=');
    if (sides.size() != 2)
      return fail(
        ec::invalid_argument, "write --application as in cart=shop.Cart,shop.Wishes");
    for (const auto& service : split(sides[1], ',')) {
      if (const auto wrong = router::service_mistake(service))
        return fail(ec::invalid_argument, "--application: " + *wrong);
      result.services[sides[0]].insert(service);
    }
  }
  for (const auto& each : x.arguments) {
    const auto sides = split(each, '=');
    if (
      sides.size() != 2 || !read_number(sides[0], 255) || router::field_mistake(sides[1])
      || !result.fields.emplace(sides[0], sides[1]).second)
      return fail(
        ec::invalid_argument, "write --argument as in 0=user, once for each number");
  }
  return result;
}

/// Stops one byte after the limit, which is enough for a refusal.
expected<dubbo::yaml_file> read_yaml_file(const std::string& path) {
  auto text = std::string(dubbo::yaml_bytes_max + 1, '\0');
  auto file = std::ifstream{path, std::ios::binary};
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad())
    return actors::system_error("cannot read the rules " + path, errno);
  return dubbo::yaml_file{path, text.substr(0, static_cast<std::size_t>(file.gcount()))};
}

error write_translation(const dubbo::translation& x, const std::string& settings_path) {
  if (!settings_path.empty()) {
    auto file = std::ofstream{settings_path};
    for (const auto& command : x.commands)
      file << command << '\n';
    if (!file.flush())
      return actors::system_error("cannot write " + settings_path, errno);
  }
  for (const auto& remark : x.remarks) {
    std::cerr << remark + '\n';
    if (has_substring(remark, ": not translated: "))
      std::cout << "# " << remark << '\n';
  }
  std::cout << (x.omitted_count > 0 ? "\n" : "") << x.rules;
  const auto has_comments = settings_path.empty() && !x.commands.empty();
  if (has_comments)
    std::cout << fmt::format(
      "\n# Settings, as commands of the shell:\n# {}\n", fmt::join(x.commands, "\n# "));
  if (!std::cout.flush())
    return actors::system_error("cannot write the rules", errno);
  std::cerr << fmt::format(
    "rules: {}, settings: {}, not translated: {}\n", x.rule_count, x.commands.size(),
    x.omitted_count);
  if (has_comments)
    std::cerr << "the settings are comments; --settings FILE writes them as a script\n";
  return {};
}

expected<int> import_rules(const rules_import_options& options) {
  const auto hints = hints_of(options);
  if (!hints)
    return hints.error();
  if (options.paths.empty())
    return fail(ec::invalid_argument, "name a file with Dubbo's rules in YAML");
  if (
    options.settings_path.ends_with(".yaml") || options.settings_path.ends_with(".yml")
    || options.settings_path.ends_with(".toml"))
    return fail(
      ec::invalid_argument,
      "--settings names a script to write, and that is no YAML or TOML");
  auto files = std::vector<dubbo::yaml_file>{};
  for (const auto& path : options.paths) {
    if (auto ignored = std::error_code{};
        std::filesystem::equivalent(path, options.settings_path, ignored))
      return fail(ec::invalid_argument, "--settings would overwrite " + path);
    auto file = read_yaml_file(path);
    if (!file)
      return file.error();
    files.push_back(std::move(*file));
  }
  const auto result = dubbo::translate(files, *hints);
  if (!result)
    return result.error();
  if (auto why = write_translation(*result, options.settings_path))
    return why;
  return result->omitted_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/// `troupe rules import`, which translates Dubbo's rules and settings.
app_command rules_import_command() {
  const auto x = std::make_shared<rules_import_options>();
  auto flags = std::vector<app_flag>{
    {"files", "FILE", "Dubbo's rules in YAML", &x->paths},
    {"--settings", "FILE", "write the settings there, as a script for the shell",
     &x->settings_path},
    {"--application", "NAME=SERVICE,...", "the services that an application provides",
     &x->applications},
    {"--argument", "N=FIELD", "the routable field that replaces arguments[N]",
     &x->arguments}};
  return {
    .name = "import",
    .about = "translate Dubbo's condition rules, tag rules and settings",
    .flags = std::move(flags),
    .run = [x] { return import_rules(*x); },
    .failure_code = 2,
    .details
    = "Prints a file for 'rules set', and names what it cannot translate. It needs no node.\n"
      "Exit codes: 1 something is not translated, 2 a file is wrong."};
}

expected<int> check_rule_file(const std::string& path) {
  const auto text = actors::read_text("the rules", path);
  if (!text)
    return text.error();
  const auto rules = router::parse_rule_file(*text, path);
  if (!rules)
    return rules.error();
  if (rules->empty() && !router::says_no_rules(*text)) {
    std::cerr << path << ":1:1: the file has no rules; to remove all, write: rule = []\n";
    return EXIT_FAILURE;
  }
  const auto findings = router::rule_findings(*rules, path);
  if (findings.empty())
    std::cout << rules->size() << (rules->size() == 1 ? " rule is" : " rules are")
              << " in order\n";
  std::cerr << findings;
  return findings.empty() ? EXIT_SUCCESS : EXIT_FAILURE;
}

} // namespace

app_command rules_command() {
  const auto path = std::make_shared<std::string>();
  return {
    .name = "rules",
    .about = "check files with routing rules, or import those of Dubbo",
    .commands = {
      {.name = "check",
       .about = "find rules that cannot do what they should",
       .flags = {{"file", "FILE", "rules as in examples/rules/", path.get()}},
       .run = [path] { return check_rule_file(*path); },
       .details
       = "Reports rules that are unreachable, shadowed by others, contradictory, or always\n"
         "empty. Exit codes: 1 there are such rules, 2 the file is wrong."},
      rules_import_command()}};
}

} // namespace troupe::apps
