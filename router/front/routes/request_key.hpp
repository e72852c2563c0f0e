/// Selects the part of an HTTP request by which the load balancer hashes it to a server, or counts
/// it for a rate limit.
#pragma once

#include "actors/base/error.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct request_key {
  enum class part : std::uint8_t { address, url, host, header, cookie, argument };
  part which = part::address;
  std::string name{}; ///< Names the cookie, the argument, or the header in lower case.

  friend bool operator==(const request_key&, const request_key&) = default;
};

/// Returns a view of `x` or `client`. Empty if the request has no such part.
[[nodiscard]] std::string_view
value_of(const request_key& key, const request_head& x, std::string_view client);

/// For settings (base/config_value.hpp): "address", "url", "host", "header X-User",
/// "cookie JSESSIONID" or "argument id".
[[nodiscard]] error read_value(std::string_view text, request_key& result);
[[nodiscard]] std::string print_value(const request_key& x);

} // namespace troupe::router::front
