/// Selects the part of an HTTP request that the load balancer hashes to a server or rate-limits by.
#pragma once

#include "actors/base/error.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct request_key {
  enum class part : std::uint8_t { address, url, host, header, cookie, argument };
  part which = part::address; ///< `address`: the client's IP. `argument`: in the query.
  std::string name{}; ///< Names the cookie, the argument, or the header in lower case.

  friend bool operator==(const request_key&, const request_key&) = default;
};

/// Returns the selected part as a view of `x` or of the address `client`. Empty if it is missing.
[[nodiscard]] std::string_view
value_of(const request_key& key, const request_head& x, std::string_view client);

/// Parses a setting: "address", "url", "host", "header X-User", "cookie SID" or "argument id".
[[nodiscard]] error read_value(std::string_view text, request_key& result);
[[nodiscard]] std::string print_value(const request_key& x);

} // namespace troupe::router::front
