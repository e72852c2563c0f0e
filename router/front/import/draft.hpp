/// The routes and sites that the import of nginx has made, and their output as TOML.
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/values.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

/// A line of the routes file.
[[nodiscard]] std::string toml_line(std::string_view key, std::string_view value);

struct route_draft {
  const directive* origin = nullptr; ///< The directive that produces the response.
  std::string selection{};           ///< Lines with the path and the conditions.
  std::string answer{};              ///< Lines that a site cannot have.

  // Settings that may move up to the site. A route lists only those that affect it.

  /// Lines that are inherited together, by the first key. Empty lines mean the default.
  std::map<std::string, std::string> options{};
  std::map<std::string, toml_entries> tables{};

  std::string groups_from{}; ///< The expression for the path to which {1} refers.
  bool uses_servers = false;
  bool may_jump = false; ///< Whether it may need another route.

  void add(std::string_view key, std::string_view value) {
    answer += toml_line(key, value);
  }

  /// An empty `value` means the default.
  void set(const std::string& key, std::string_view value) {
    options[key] = value.empty() ? "" : toml_line(key, value);
  }

  friend bool operator==(const route_draft&, const route_draft&) = default;
};

/// A route that answers 503 and inherits no error page.
[[nodiscard]] route_draft closed_route(const directive& origin);

/// The routes file, with the directive behind each line.
class routes_text {
public:
  void append(const directive* origin, std::string_view lines);

  /// Writes a site. It gets the values that its routes share.
  void append_site(
    const directive& server, const std::string& head, std::vector<route_draft> routes);

  [[nodiscard]] const std::string& text() const { return text_; }

  /// Null if no directive has caused the line. Lines count from 1.
  [[nodiscard]] const directive* origin_of(std::size_t line) const;

private:
  std::string text_;
  std::vector<const directive*> origins_;
};

} // namespace troupe::router::front::nginx
