/// The REST interface to stored web sessions, independent of the HTTP server:
///
///     PUT    /sessions/ID?idle=1800      creates a session, or renews its expiry
///     GET    /sessions/ID                returns it as JSON
///     DELETE /sessions/ID
///     GET    /sessions/ID/NAME           returns an attribute, with its version as ETag
///     PUT    /sessions/ID/NAME           If-Match and If-None-Match prevent lost updates
///     DELETE /sessions/ID/NAME
///
/// This file reads requests and makes responses. `session_exchange.hpp` accesses the store.
/// docs/redis/sessions.md describes the interface for users.
#pragma once

#include "actors/base/error.hpp"
#include "router/sessions/troupe_session.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::router {

/// Paths that begin like this are sessions.
inline constexpr auto sessions_path = std::string_view{"/sessions/"};

struct session_request {
  std::string method; ///< The method of HTTP.
  std::string path;   ///< Begins with `sessions_path`.
  std::string query;  ///< Without the question mark.
  std::string body;
  std::string if_match{};      ///< The If-Match header, or empty.
  std::string if_none_match{}; ///< The If-None-Match header, or empty.
};

struct session_attribute {
  std::string name;
  std::uint64_t version = 0;
  std::string value;
};

struct session_response {
  unsigned status = 200;
  std::string type = "application/json";
  std::string body = "{}\n";
  std::string etag{};  ///< The ETag header, if not empty.
  std::string allow{}; ///< The methods for the Allow header.

  // The contents of `body` as values, for callers within this process.
  std::string why{};                           ///< The reason of a refusal.
  std::vector<session_attribute> attributes{}; ///< Set for a whole session.
  std::int64_t idle_s = 0;                     ///< The session's idle timeout.
  std::optional<std::uint64_t> left_ms{};      ///< Time until expiry. None: never.
};

enum class session_action : std::uint8_t { read, change, remove };

/// What a client wants to do with a session, or with one of its attributes.
struct session_operation {
  session_action action{};
  std::string key;         ///< The storage key of the session.
  std::string attribute{}; ///< Empty: the whole session.
  std::string value{};     ///< The new value of the attribute.
  std::int64_t idle_s = 0; ///< The idle timeout of the session.

  std::optional<std::uint64_t> version{}; ///< The version that the attribute must have.
  bool must_exist = false;                ///< The attribute, or without one the session.
  bool must_be_new = false;               ///< From `If-None-Match: *`.
};

/// Parses a request. Returns the error response if it is invalid.
[[nodiscard]] std::variant<session_operation, session_response>
operation_of(const session_request& x);

/// Returns a whole session as JSON. `expires_ms` (0: never) and `wall_ms` (now) count from 1970.
[[nodiscard]] session_response response_with(
  const troupe_session::times& times, std::uint64_t expires_ms, std::uint64_t wall_ms,
  const std::vector<session_attribute>& attributes);

[[nodiscard]] session_response response_with(const session_attribute& x);

/// Returns the response for an attribute that has been written: 201 if `is_new`, otherwise 200.
[[nodiscard]] session_response response_with_version(std::uint64_t version, bool is_new);

/// Returns an error response. `why` is a sentence for the client.
[[nodiscard]] session_response refused(unsigned status, std::string_view why);

/// Returns the error response for a failed read or write of the store.
[[nodiscard]] session_response response_for(const error& why);

} // namespace troupe::router
