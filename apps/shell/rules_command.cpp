#include "apps/shell/rules_command.hpp"

#include "actors/os/read_text.hpp"
#include "apps/shell/rules_import.hpp"
#include "router/rules/rule_file.hpp"

#include <cstdlib>
#include <iostream>
#include <memory>
#include <string>

namespace troupe::apps {

namespace {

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
