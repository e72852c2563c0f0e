/// For `troupe front compare`: reads the requests of an access log, and compares the responses that
/// nginx and the load balancer give to them.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::apps::front {

struct logged_request {
  std::string method;
  std::string target;    ///< The path with the query.
  std::string referer{}; ///< Empty if the log has none.
  std::string agent{};   ///< The User-Agent. Empty if the log has none.
};

/// Reads a line in the format `combined` or `common`. Nothing if it has no request that can be
/// sent again as it was.
[[nodiscard]] std::optional<logged_request> request_in_line(std::string_view line);

struct seen_response {
  std::string failure{}; ///< Why no response arrived, or empty.
  long status = 0;
  std::vector<std::pair<std::string, std::string>> fields{}; ///< Lower-case header names.
  std::uint64_t body_bytes = 0;
  std::uint64_t body_hash = 0;
  std::uint16_t port = 0; ///< The proxy's port.
};

struct comparison_rules {
  std::string origin; ///< Scheme and host of the requests: "http://shop.example".
  std::set<std::string> ignored_fields{}; ///< Lower-case headers that may differ.
  bool compares_bodies = false;
};

/// Resolves a `Location` against the request (RFC 3986, section 5.2). Leaves out the proxy's own
/// port, and decodes what needs no encoding.
[[nodiscard]] std::string resolved_location(
  std::string_view location, const std::string& origin, const std::string& target,
  std::uint16_t own_port);

/// Compares the two responses to `request`. Returns one line of text for each difference.
[[nodiscard]] std::vector<std::string> differences_of(
  const logged_request& request, const seen_response& nginx, const seen_response& ours,
  const comparison_rules& rules);

} // namespace troupe::apps::front
