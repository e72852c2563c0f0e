/// A temporary load-balancing weight for a provider (service instance) whose capacity is probed.
/// The probing node announces the weight in the registry, the directory that all nodes replicate.
/// The entry has its own expiry time, so the weight ends in time even if that node has died.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "registry/provider_controls.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace troupe::router {

/// The name in the registry keys of raised weights. A key's `instance` field names the service.
inline constexpr auto raised_weights_name = std::string_view{"provider.raised"};

/// No raised weight is valid for longer, even if the clocks of the nodes differ.
inline constexpr auto raised_max = duration{std::chrono::seconds{60}};

struct raised_weight {
  std::string service;
  std::string node; ///< The name of the provider's node.
  std::uint32_t weight = 0;
  wall_point until{};

  /// How long it is still valid; 0: it has ended.
  [[nodiscard]] duration left(wall_point now) const;

  friend bool operator==(const raised_weight&, const raised_weight&) = default;
};

/// "SERVICE NODE WEIGHT UNTIL", the last one in milliseconds since 1970.
[[nodiscard]] std::string to_string(const raised_weight& x);

/// Parses the output of `to_string`. Fails with ec::malformed.
[[nodiscard]] expected<raised_weight> read_raised_weight(std::string_view text);

/// The raised weights that a node applies to its calls.
class raised_weights {
public:
  /// Applies `x`, replacing any raised weight of the same service.
  void set(const raised_weight& x, time_point now, wall_point wall);
  void erase(const std::string& service) { all_.erase(service); }

  /// Returns the operators' settings `x`, with the unexpired raised weights applied.
  [[nodiscard]] registry::provider_controls
  applied_to(registry::provider_controls x, time_point now) const;

  /// When the next raised weight expires. `time_point::max()`: there is none.
  [[nodiscard]] time_point next_end(time_point now) const;

private:
  struct timed {
    raised_weight what;
    time_point until;
  };

  std::map<std::string, timed> all_; // By service.
};

} // namespace troupe::router
