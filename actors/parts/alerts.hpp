/// Lets the parts (modules) of a node report problems to operators. The monitoring module raises
/// each reported alert, and the command `status` shows it, until the part ends it. So a part can
/// alert without depending on the monitoring module, which is in a higher layer.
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
  /// What is affected: a node, a shard or a group of SQL servers. Reports of several nodes with the
  /// same condition and subject are one alert.
  std::string subject;
  std::string text;         ///< What is wrong, and what to do.
  bool is_critical = false; ///< Otherwise a warning.

  friend bool operator==(const alert&, const alert&) = default;
};

/// The active alerts of one node. Thread-safe.
class alerts {
public:
  /// The most active alerts. Further ones are dropped until one ends.
  static constexpr std::size_t count_max = 1024;

  /// Activates `x`. Replaces an alert with the same condition and subject.
  void raise(alert x);

  /// Clears the alert, if it is active.
  void end(std::string_view condition, std::string_view subject);

  /// Returns the active alerts, ordered by condition and subject.
  [[nodiscard]] std::vector<alert> list() const;

private:
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, alert> standing_;
};

/// Returns the `alerts` in the node's service locator `values`, created at first use. Never null.
[[nodiscard]] std::shared_ptr<alerts> alerts_of(locator& values);

} // namespace troupe::parts
