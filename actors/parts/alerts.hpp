/// The alert conditions that the parts (modules) of this node report.
///
/// The monitor raises each reported alert, and the command `status` shows it, until the part ends
/// it. So a part can alert without depending on the monitor, which is in a higher layer.
#pragma once

#include "actors/parts/locator.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::parts {

struct alert {
  std::string condition; ///< The kind, for programs: "clock_differs".
  /// A node, shard or group. The reports of several nodes with the same condition and subject
  /// are one alert.
  std::string subject;
  std::string text;         ///< What is wrong, and what to do.
  bool is_critical = false; ///< Otherwise a warning.

  friend bool operator==(const alert&, const alert&) = default;
};

/// Thread-safe.
class alerts {
public:
  /// Further alerts are dropped, until one ends.
  static constexpr std::size_t count_max = 1024;

  /// Replaces the alert with the same condition and subject, if there is one.
  void raise(alert x);

  /// Has no effect if there is no such alert.
  void end(std::string_view condition, std::string_view subject);

  /// Ordered by condition and subject.
  [[nodiscard]] std::vector<alert> list() const;

private:
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, alert> standing_;
};

/// Returns the alerts of the node that `values` belongs to, never null.
[[nodiscard]] std::shared_ptr<alerts> alerts_of(locator& values);

} // namespace troupe::parts
