/// Stores the routing rules of service calls in a form that keeps their meaning across releases.
///
/// The second rule syntax adds networks, ranges and attachments (call metadata) to the first. A
/// text that means the same in both is stored as it is. Without the line `#troupe-rules 2`, a text
/// is read in the first syntax, so an older release's `host=10.0.0.0/8` stays plain text. Any other
/// text gets that line, and the rules that need the second syntax become comments:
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

/// Converts a rule file to the stored form. Fails with ec::invalid_argument: "line:4:14: ...".
[[nodiscard]] expected<std::string> rules_to_store(const std::string& text);

/// Returns the text that was given to `rules_to_store`.
[[nodiscard]] std::string rules_as_written(const std::string& stored);

struct loaded_rules {
  std::vector<routing_rule> rules;
  /// Why the shell command `rules set` would now refuse or reinterpret the text. Empty: neither.
  std::string outdated;
};

/// Parses stored rules, and tolerates values that can never match. Fails with ec::invalid_argument.
[[nodiscard]] expected<loaded_rules> load_rules(const std::string& stored);

} // namespace troupe::router
