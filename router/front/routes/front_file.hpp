/// Reads the routes and servers of the load balancer. docs/proxy/routes.md describes the file.
#pragma once

#include "router/front/routes/rules.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// Fails with ec::not_found or ec::system if the file cannot be read, otherwise as
/// `parse_front_rules`. `content` gets the text, unless it is null.
[[nodiscard]] expected<rules>
read_front_file(const std::string& path, std::string* content = nullptr);

/// Fails with ec::invalid_config, naming `path`, the line and the remedy. `is_proposed` marks new
/// rules, which get stricter checks, such as a limit on the size of regular expressions.
[[nodiscard]] expected<rules> parse_front_rules(
  std::string_view text, const std::string& path, bool is_proposed = false);

/// Replaces the values of HTTP fields, conditions and maps, where people put tokens, by "***".
[[nodiscard]] std::string without_field_values(const std::string& text);

/// Returns a sentence for each thing that may be a mistake on this machine, such as a missing
/// folder. `ports` are those at which it listens. Reads files.
[[nodiscard]] std::vector<std::string> warnings_of(
  const front::rules& rules, const std::vector<std::uint16_t>& ports,
  bool looks_at_files = true);

} // namespace troupe::router::front
