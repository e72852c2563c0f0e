/// Compiles, analyses and builds PCRE2 regular expressions for the import of nginx configurations.
#pragma once

#include "router/front/routes/re2_pattern.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

struct expression {
  std::string text;
  text_pattern compiled;
  std::map<std::string, std::size_t> names{}; ///< Lower-case capture name -> number.

  /// Compiles `text`. Fails with ec::invalid_config, naming the mistake.
  [[nodiscard]] static expected<expression> of_pcre(const std::string& text);

  /// False only if no text that begins with `start` matches.
  [[nodiscard]] bool may_match(std::string_view start) const;

  /// True only if each text that begins with `start` matches.
  [[nodiscard]] bool must_match(std::string_view start) const;
};

/// Adds the prefix that marks a regex as PCRE in the load balancer's routes file.
[[nodiscard]] std::string marked(std::string_view pcre);

/// Escapes the regex metacharacters in `text`. Adds no anchors.
[[nodiscard]] std::string literally(std::string_view text);

/// An expression that matches `texts` and no other.
[[nodiscard]] std::string exactly(const std::vector<std::string>& texts);

} // namespace troupe::router::front::nginx
