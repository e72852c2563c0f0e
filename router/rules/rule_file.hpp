/// Parses the TOML files of rules that say which providers (serving nodes) a service call may use:
///
///     [[rule]]
///     name = "reads"
///     service = "hello.*"        # default: all services
///     instance = "n1"            # decides about the provider on this node only
///     priority = 10              # larger ones come first; default 0
///     force = true               # rather fail than use other providers; default false
///     enabled = false            # default true
///     condition = "method=Get* => tag.role=replica"    # or: tag = "lane", script = "..."
///     percent = 10               # with a condition: the share of its calls
///     attached = "lane"          # with a tag: the attachment that has the value
///
/// A rule with `callers` says who may call the service, or some of its methods:
///
///     callers = ["hello.Lobby", "shop", "ask:iam.Access"]     # services, keys, authorizers
///     methods = ["Get*"]                               # default: all methods
#pragma once

#include "router/rules/rule.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// Parses `text`, the contents of the file `path`. Fails with ec::invalid_argument, whose message
/// names file, line and column of the first mistake: "gray.toml:4:14: ...".
[[nodiscard]] expected<std::vector<routing_rule>> parse_rule_file(
  std::string_view text, const std::string& path,
  rule_syntax syntax = rule_syntax::checked);

/// Whether the text is `rule = []`, which asks for no rules. An empty file may be an accident.
[[nodiscard]] bool says_no_rules(std::string_view text);

/// Lints `rules`. Returns a line for each finding, with its file position; empty if all is well.
[[nodiscard]] std::string
rule_findings(const std::vector<routing_rule>& rules, const std::string& path);

} // namespace troupe::router
