/// Web sessions for an app's services: attributes of a visitor, which all nodes share.
///
///     troupe::sessions sessions_{*this, 30min};      // A member of the service.
///
///     const auto id = co_await sessions_.begin(attributes); // At a login; for a cookie.
///     const auto found = co_await sessions_.find(id);       // None, or the attributes.
///     co_await sessions_.end(id);
///
/// See docs/redis/sessions.md. `troupe shell` lists and ends sessions by their attribute `user`.
/// Calls fail with `code::busy` or `code::deadline_exceeded` if the shard does not answer in time,
/// and with `code::invalid_argument` in an entity (a persistent service object).
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include <troupe/service.hpp>

namespace troupe {

/// The values that a session stores, by name.
using session_attributes = std::map<std::string, std::string, std::less<>>;

/// Gives a service access to the cluster's web sessions. Declare it as a member.
class sessions {
public:
  /// New sessions expire after the time `idle` without a `find`, or up to a tenth later.
  /// Throws std::invalid_argument unless it is from a second to ten years.
  explicit sessions(service& owner, std::chrono::seconds idle = std::chrono::minutes{30});

  /// Returns the id of a new session: 32 hexadecimal digits that nobody can guess. In a
  /// simulation they follow from the seed. Takes `session_attributes`, or `{{"user", name}}`.
  [[nodiscard]] result<std::string> begin(detail::braced_map attributes);

  /// Returns the attributes, and renews the session. `id` can be any text of a client.
  [[nodiscard]] result<std::optional<session_attributes>> find(std::string id);

  /// Sets one attribute. Returns false if there is no such session.
  [[nodiscard]] result<bool> set(std::string id, std::string name, std::string value);

  /// Deletes the session, if it exists.
  [[nodiscard]] result<void> end(std::string id);

private:
  detail::host& host_;
  std::chrono::seconds idle_;
};

} // namespace troupe
