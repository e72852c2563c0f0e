/// Reads the TOML file with the load balancer's routes and servers (docs/proxy/routes.md).
#pragma once

#include "router/front/routes/rules.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// Reads and parses the file. Fails with ec::not_found or ec::system if it is unreadable, otherwise
/// as `parse_front_rules`. A non-null `content` gets the text.
[[nodiscard]] expected<rules>
read_front_file(const std::string& path, std::string* content = nullptr);

/// Parses `text`. Fails with ec::invalid_config, naming `path`, the line and the remedy.
/// `is_proposed` marks new rules, which get stricter checks, such as a size limit for regexes.
[[nodiscard]] expected<rules> parse_front_rules(
  std::string_view text, const std::string& path, bool is_proposed = false);

/// Replaces the values of HTTP fields, conditions and maps, where people put tokens, by "***".
[[nodiscard]] std::string without_field_values(const std::string& text);

/// Returns a sentence for each likely mistake on this machine, such as a missing folder (only if
/// `looks_at_files`). `ports` are those at which the load balancer listens.
[[nodiscard]] std::vector<std::string> warnings_of(
  const front::rules& rules, const std::vector<std::uint16_t>& ports,
  bool looks_at_files = true);

} // namespace troupe::router::front
