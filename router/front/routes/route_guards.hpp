/// What stands between a request and its answer, for one reading of its path.
///
/// The front cannot know how a server reads a path. So a route may answer only if its guards
/// cover those of all other readings.
#pragma once

#include "router/front/routes/route.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace troupe::router::front {

/// Whether an error page can take the path of the request to another route.
[[nodiscard]] bool passes_errors_on(const route& x);

class route_guards {
public:
  /// How far a request gets.
  enum class reach : std::uint8_t { refusal, text, files, servers };

  /// Adds the next route on the way. `is_refused`: its checks refuse this request.
  /// Returns whether the request may follow its `go_to`.
  [[nodiscard]] bool add(
    const front::route& route, const request_head& head, bool is_refused,
    bool needs_password);

  /// From now on, it is no guard that the way ends with `x`.
  void tolerate(reach x);

  /// From now on, this limit is no guard, because the request meets it at any route.
  void waive_limit(const std::string& name);

  [[nodiscard]] bool cover(const route_guards& other) const;

  friend bool operator==(const route_guards&, const route_guards&) = default;

private:
  // Files and error pages decide later where the request goes. So each fact has two bounds.
  reach least_ = reach::refusal;
  reach most_ = reach::refusal;
  std::set<std::string> sure_checks_;
  std::set<std::string> possible_checks_;
};

} // namespace troupe::router::front
