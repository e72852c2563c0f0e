/// Restart rules and time limits of supervisors.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

namespace troupe::actors {

/// When a child is restarted.
enum class restart_kind {
  permanent, ///< Whenever it ends.
  transient, ///< Only when it ends with an error.
  temporary, ///< Never. It is removed from the supervisor when it ends.
};

/// Which children are restarted when one of them fails. Transient children that have
/// ended normally are not restarted. Temporary children that are stopped along with a
/// failed child are removed.
enum class restart_strategy {
  one_for_one,  ///< Only the failed child.
  one_for_all,  ///< All children.
  rest_for_one, ///< The failed child and those that start after it.
};

/// A deadline that never passes.
inline constexpr duration no_deadline = duration::max();

struct child_rule {
  std::string name;
  restart_kind restart = restart_kind::permanent;

  /// How long the child may take to stop before it is killed. A child that is a
  /// supervisor needs the sum of its children's deadlines, or `no_deadline`.
  duration shutdown_deadline = std::chrono::seconds{5};

  /// The interval at which the supervisor pings the child. If a ping is not answered
  /// within an interval, the child is reported as stuck. It is not restarted, because an
  /// actor that is stuck in a handler cannot be terminated, and two instances must not
  /// run at once. 0 disables the watchdog. Shorter values find stuck actors sooner and
  /// cost more messages.
  duration watchdog{};
};

struct supervisor_config {
  restart_strategy strategy = restart_strategy::one_for_one;

  /// After more restarts than this within `restart_window`, the supervisor gives up: it
  /// stops all children and ends with an error. Larger values hide a crash loop for
  /// longer; smaller values give up after a few unrelated failures.
  std::size_t restart_count_max = 5;
  duration restart_window = std::chrono::seconds{30};

  /// The delay before a child's first restart. It doubles with each further restart, up
  /// to `backoff_max`. It is never 0, because a child that fails immediately would then
  /// use a whole core.
  duration backoff_min = std::chrono::milliseconds{100};
  duration backoff_max = std::chrono::seconds{10};

  /// If a child has run for this long, its next restart delay is `backoff_min` again.
  duration healthy_after = std::chrono::seconds{30};

  /// If set, a supervisor that gives up calls this and stays, with all its children ended.
  std::function<void(const error& why)> gave_up{};

  /// Returns ec::invalid_config for the first invalid value, or none.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::actors
