/// The configuration of a waiting room, which queues the visitors of a site and admits them at a
/// fixed rate. An admitted visitor has a *pass*, a signed cookie (docs/proxy/room.md).
#pragma once

#include "actors/base/time.hpp"
#include "router/front/routes/limit_rule.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct room_rule {
  limit_rate admit{};           ///< The rate of admissions.
  std::uint64_t active_max = 0; ///< Passes that are valid at one time. 0: no limit.
  /// How long a pass is valid, from the visitor's turn on.
  duration stay = std::chrono::minutes{10};
  std::optional<wall_point> opens{}; ///< Until then, all visitors wait.
  std::string session_cookie{};   ///< The site's cookie to bind passes to. Empty: none.
  std::uint32_t sessions_max = 4; ///< The most values of that cookie for one pass.

  /// A full room revokes a pass if its visitor sends no request within this time after the turn.
  duration return_within = std::chrono::minutes{1};

  /// The rate at which a node admits new visitors while it cannot read the cluster's shared queue.
  std::optional<limit_rate> admit_alone{};

  /// Replaces the waiting page. Empty: the built-in one, even if the route has an error page.
  std::optional<std::string> page{};

  friend bool operator==(const room_rule&, const room_rule&) = default;
};

/// The cookie and the headers by which the load balancer recognizes a waiting room's responses.
inline constexpr auto room_cookie_prefix = std::string_view{"troupe-room-"};
inline constexpr auto room_refusal_field = std::string_view{"Troupe-Room"};
inline constexpr auto room_admission_field = std::string_view{"Troupe-Room-Number"};

} // namespace troupe::router::front
