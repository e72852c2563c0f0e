/// The stored form of the routing rules, which keeps their meaning between versions of troupe.
///
/// The second syntax adds networks, ranges and attachments to the first. A text that means the same
/// in both is stored as it is. A stored text without a mark is read in the first syntax, so an
/// older release's `host=10.0.0.0/8` stays plain text. Any other text gets a mark, and the rules
/// that need the second syntax become comments:
///
///     #troupe-rules 2
///     [[rule]]
///     name = "for all nodes"
///     ...
///     #2|[[rule]]
///     #2|name = "for nodes that know the second syntax"
///
/// A node of an older release thus applies all other rules, above all those that say who may call.
/// If it could not read the text, it would have no rules after its next start.
#pragma once

#include "router/rules/rule.hpp"

#include <string>
#include <vector>

namespace troupe::router {

/// Converts a rule file to the stored form. Fails as `parse_rule_file` does with the path "line".
[[nodiscard]] expected<std::string> rules_to_store(const std::string& text);

/// Returns the text that was given to `rules_to_store`.
[[nodiscard]] std::string rules_as_written(const std::string& stored);

struct loaded_rules {
  std::vector<routing_rule> rules;
  /// Why `rules set` would refuse the text, or give it another meaning. Empty: it would not.
  std::string outdated;
};

/// Parses stored rules, but not as `rule_syntax::checked`. Fails with ec::invalid_argument.
[[nodiscard]] expected<loaded_rules> load_rules(const std::string& stored);

} // namespace troupe::router
