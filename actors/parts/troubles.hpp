/// What is wrong on this node, as the part that has noticed it says.
///
/// Each trouble becomes an alert, and a problem in `status`, for as long as it stands. So a
/// part can alert without knowing the monitor, which is above it.
#pragma once

#include "actors/parts/board.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::parts {

struct trouble {
  std::string condition; ///< The kind, for programs: "clock_differs".
  /// A node, shard or group. The reports of several nodes with the same condition and subject
  /// are one alert.
  std::string subject;
  std::string text;         ///< What is wrong, and what to do.
  bool is_critical = false; ///< Otherwise a warning.

  friend bool operator==(const trouble&, const trouble&) = default;
};

/// Thread-safe.
class troubles {
public:
  /// Further troubles are dropped, until one ends.
  static constexpr std::size_t count_max = 1024;

  /// Replaces the trouble with the same condition and subject, if there is one.
  void raise(trouble x);

  /// Has no effect if there is no such trouble.
  void end(std::string_view condition, std::string_view subject);

  /// Ordered by condition and subject.
  [[nodiscard]] std::vector<trouble> list() const;

private:
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, trouble> standing_;
};

/// Returns the troubles of the node that `values` belongs to, never null.
[[nodiscard]] std::shared_ptr<troubles> troubles_of(board& values);

} // namespace troupe::parts
