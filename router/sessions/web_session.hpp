/// The sessions of web servers: what they remember of a user between requests. Several
/// libraries store them through the RESP port, each in its own form.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "router/redis/values/live_rows.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct web_sessions_config {
  std::vector<std::string> keys_of{
    "tomcat=session:", "spring=spring:session:sessions:", "php=PHPREDIS_SESSION:",
    "php=PHPREDIS_CLUSTER_SESSION:", "node=sess:"};
  std::vector<std::string> user_attributes{"user", "username", "passport.user"};

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key and value.
  [[nodiscard]] error validate() const;
};

/// The form in which a library stores sessions.
enum class session_form : std::uint8_t { tomcat, spring, php, node };

[[nodiscard]] std::string_view to_string(session_form x);

/// Which keys have sessions of a form.
struct session_keys {
  session_form form{};
  std::string prefix;

  friend bool operator==(const session_keys&, const session_keys&) = default;
};

/// Reads an element of `web_sessions_config::keys_of`.
[[nodiscard]] expected<session_keys> parse_session_keys(std::string_view text);

struct web_session {
  std::string key;
  session_form form{};
  std::string user;                        ///< Empty if nobody is logged in.
  std::optional<std::uint64_t> created_ms; ///< Since 1970. Not all libraries store it.
  std::uint64_t expires_ms = 0;            ///< Since 1970. 0: never.

  friend bool operator==(const web_session&, const web_session&) = default;
};

/// Returns none if the key has no session of that form.
/// @param user_attributes the first one that exists has the user's name
[[nodiscard]] std::optional<web_session> read_web_session(
  redis::live_rows& rows, std::string_view key, session_form form,
  const std::vector<std::string>& user_attributes);

} // namespace troupe::router
