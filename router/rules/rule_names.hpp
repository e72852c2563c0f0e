/// Validates the names in the routing rules and settings of service calls. A rule with a malformed
/// name would never apply, and so an access rule would let everybody call.
/// Each `..._mistake` returns a sentence with the cause and the remedy; none if the name is valid.
#pragma once

#include "router/rules/rule.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

using name_mistake = std::optional<std::string>;

/// Finds what other keyboards and word processors write in place of the signs of ASCII: wide
/// commas, curly quotes, blanks that do not break, invisible characters. Also single quotes
/// around the text.
[[nodiscard]] name_mistake punctuation_mistake(std::string_view text);

/// These check the name of a service, method, node or host. `*` may stand for any text.
[[nodiscard]] name_mistake service_mistake(std::string_view text);
[[nodiscard]] name_mistake method_mistake(std::string_view text);
[[nodiscard]] name_mistake node_mistake(std::string_view text);
[[nodiscard]] name_mistake host_mistake(std::string_view text);

/// Checks the name of a field of a request.
[[nodiscard]] name_mistake field_mistake(std::string_view text);

/// Checks a single name without a pattern, such as that of a node or a tag.
/// @param what the kind of name, for the message: "a node"
[[nodiscard]] name_mistake word_mistake(std::string_view text, std::string_view what);

/// The names by which rules can refer to one running provider (a node that offers a service).
struct known_provider_names {
  std::string service; ///< group/interface:version
  std::string node;
  std::vector<std::string> methods;
  std::vector<std::string> fields; ///< The request fields that rules may use.
  std::vector<std::string> tags{}; ///< NAME=VALUE
  /// Names of a server, and of further nodes that use it.
  std::vector<std::string> other_names{};
};

/// Finds names in rules that no running provider has. They may be misspelled, or belong to a
/// program that is not deployed yet, so they are no mistakes.
/// One sentence for each unknown name of an enabled rule, after its place: "4:1: warning: ...".
[[nodiscard]] std::vector<std::string> unknown_names(
  const std::vector<routing_rule>& rules, const std::vector<known_provider_names>& known);

} // namespace troupe::router
