/// The load balancer routes and sites (virtual hosts) made by the import of nginx, and their TOML.
#pragma once

#include "router/front/import/syntax.hpp"
#include "router/front/import/values.hpp"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front::nginx {

/// Returns the line "key = value". `value` must be TOML already.
[[nodiscard]] std::string toml_line(std::string_view key, std::string_view value);

struct route_draft {
  const directive* origin = nullptr; ///< The directive that produces the response.
  std::string selection{};           ///< Lines with the path and the conditions.
  std::string answer{}; ///< Lines for this route only, which cannot move to the site.

  // Settings that may move up to the site. A route lists only those that affect it.

  /// Lines that are inherited together, by the first key. Empty lines mean the default.
  std::map<std::string, std::string> options{};
  std::map<std::string, toml_entries> tables{}; ///< Inline TOML tables, by key.

  std::string groups_from{}; ///< The path regex whose captures {1}, {2}... refer to.
  bool uses_servers = false; ///< Whether it forwards to backend servers.
  bool may_jump = false;     ///< Whether it may redirect internally to another route.

  void add(std::string_view key, std::string_view value) {
    answer += toml_line(key, value);
  }

  /// Sets an option. An empty `value` means the default.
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

  /// Writes a site with the lines `head`, then its routes. Settings they share move up to the site.
  void append_site(
    const directive& server, const std::string& head, std::vector<route_draft> routes);

  [[nodiscard]] const std::string& text() const { return text_; }

  /// Returns the nginx directive that produced `line` (counted from 1), or null.
  [[nodiscard]] const directive* origin_of(std::size_t line) const;

private:
  std::string text_;
  std::vector<const directive*> origins_;
};

} // namespace troupe::router::front::nginx
