/// Finds and decodes the user sessions that web servers have stored through the Redis port, for the
/// shell commands `sessions` and `end-sessions`. Each client library has its own format.
#pragma once

#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "router/redis/values/live_rows.hpp"
#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

struct web_sessions_config {
  /// Which keys are sessions, as "FORM=KEY PREFIX". FORM is a `session_form`.
  std::vector<std::string> keys_of{
    "tomcat=session:", "spring=spring:session:sessions:", "php=PHPREDIS_SESSION:",
    "php=PHPREDIS_CLUSTER_SESSION:", "node=sess:"};
  /// The first of these attributes that exists has the user's name. A dot enters a JSON object.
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

/// Reads the session at `key`. Returns none if the key has no session of that form.
/// @param user_attributes the first one that exists has the user's name
[[nodiscard]] std::optional<web_session> read_web_session(
  redis::live_rows& rows, std::string_view key, session_form form,
  const std::vector<std::string>& user_attributes);

/// Which sessions are wanted. All conditions must hold.
struct session_filter {
  std::string user{}; ///< Empty: any, and also sessions without one.
  std::optional<std::uint64_t> before_ms{}; ///< Created before this time, since 1970.
  std::string key{};                        ///< A key prefix. Empty: any key.
  std::size_t kept_max = SIZE_MAX;          ///< Further matches are only counted.
};

/// Finds the sessions in the rows of a shard, whichever library has stored them. There is no index,
/// so writes cost nothing extra: the search reads all keys that have a session's prefix.
class session_search {
public:
  /// @pre `config.validate()` is none.
  session_search(const web_sessions_config& config, session_filter wanted);

  /// Appends the wanted sessions in hash slot `in` to `out`. Returns how many keys it has read. The
  /// caller applies `kept_max`. `wall_ms`, the Unix time, decides which keys have expired.
  std::size_t visit(
    const storage::row_view& rows, slot in, std::uint64_t wall_ms,
    std::vector<web_session>& out) const;

private:
  [[nodiscard]] bool matches(const web_session& x) const;

  std::vector<session_keys> keys_; // Ascending by prefix.
  std::vector<std::string> user_attributes_;
  session_filter wanted_;
};

} // namespace troupe::router
