/// A regular expression of nginx, which PCRE2 matches.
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
  std::map<std::string, std::size_t> names{}; ///< The numbers of groups, in lower case.

  /// Fails with ec::invalid_config, naming the mistake.
  [[nodiscard]] static expected<expression> of_pcre(const std::string& text);

  /// False only if no text that begins with `start` matches.
  [[nodiscard]] bool may_match(std::string_view start) const;

  /// True only if each text that begins with `start` matches.
  [[nodiscard]] bool must_match(std::string_view start) const;
};

/// The expression as conditions, hosts and maps of the routes file have it.
[[nodiscard]] std::string marked(std::string_view pcre);

/// An expression that matches just `text`.
[[nodiscard]] std::string literally(std::string_view text);

/// An expression that matches `texts` and no other.
[[nodiscard]] std::string exactly(const std::vector<std::string>& texts);

} // namespace troupe::router::front::nginx
