/// The alerts of a cluster: conditions that need an operator, and notices of their start and end.
#pragma once

#include "actors/base/time.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::parts {
struct alert;
} // namespace troupe::parts

namespace troupe::monitor {

/// The kind of problem. The numbers are stored, so they must not change.
enum class alert_condition : std::uint8_t {
  shard_without_master = 1,
  replicas_missing = 2,
  error_rate = 3, ///< Too many calls of a service fail.
  disk_full = 4,
  node_dead = 5,
  certificate_expires = 6,
  slaves_behind = 7, ///< No follower of a shard or SQL database can answer reads.
  job_failed = 8,
  peers_unreachable = 9, ///< A node cannot reach nodes that share its shards.
  /// A condition that a module of a node reports (actors/parts/alerts.hpp). The subject begins with
  /// the condition's name and a space, because older versions would drop an extra field.
  reported = 10,
  reported_critical = 11,
};

[[nodiscard]] std::string_view to_string(alert_condition x);

/// Whether `x` is critical. All other conditions are warnings.
[[nodiscard]] constexpr bool is_critical(alert_condition x) {
  return x == alert_condition::shard_without_master || x == alert_condition::disk_full
         || x == alert_condition::node_dead || x == alert_condition::reported_critical;
}

/// A condition that is met now.
struct finding {
  alert_condition condition{};
  std::string subject; ///< A shard, service, node, file or job.
  std::string text;    ///< What is wrong, and what to do.
  /// The alert's id if a node has already raised and posted it locally, else 0. Not stored.
  std::uint64_t raised_as = 0;

  friend bool operator==(const finding&, const finding&) = default;
};

/// Converts a module's report to a `reported` or `reported_critical` finding.
[[nodiscard]] finding finding_of(const parts::alert& x);

/// These three return the display texts. They split the subject of a reported condition.
[[nodiscard]] std::string condition_of(const finding& x);
[[nodiscard]] std::string subject_of(const finding& x);
[[nodiscard]] std::string_view severity_of(alert_condition x);

/// Whether both belong to one alert.
[[nodiscard]] inline bool is_same(const finding& a, const finding& b) {
  return a.condition == b.condition && a.subject == b.subject;
}

/// A finding that has lasted long enough to be raised.
struct alert {
  std::uint64_t id = 0; ///< Never reused, unless a node raises the alert locally.
  finding what;
  wall_point since{};            ///< When the condition was first met.
  std::string acknowledged_by{}; ///< Empty: nobody.

  friend bool operator==(const alert&, const alert&) = default;
};

/// A pending notification that an alert was raised or has ended.
struct notice {
  alert about;
  bool has_ended = false;
  wall_point at{};

  friend bool operator==(const notice&, const notice&) = default;
};

/// The alerts as stored in the catalog (the metadata shard). They survive a change of its master.
struct alert_state {
  std::uint64_t last_id = 0;
  std::vector<alert> alerts;
  std::vector<notice> notices; ///< Oldest first.

  friend bool operator==(const alert_state&, const alert_state&) = default;
};

} // namespace troupe::monitor
