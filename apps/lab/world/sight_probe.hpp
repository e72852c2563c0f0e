/// Checks each simulated node's view of cluster membership and of the service registry. A running,
/// reachable node must not stay marked dead, nor its services unknown. A stopped node's registry
/// entries must not stay in use. A wrong view fails the run, except during faults of the two nodes
/// or of the network between them, and for `timeout` afterwards.
#pragma once

#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/quiet_periods.hpp"
#include "registry/view.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

class sight_probe {
public:
  /// The time in which a node must find out that another one is alive. In the worst
  /// case it waits for its next `reconnect_interval`, 10 s of a clock that may be slow.
  /// Then it connects, the other node refutes its death, and the registry follows.
  static constexpr auto timeout = duration{std::chrono::seconds{15}};

  struct environment : probe_environment {
    const quiet_periods* calm = nullptr; ///< Since when node pairs are free of faults.
    const std::size_t* service_count = nullptr; ///< How many services a ready node has.
  };

  explicit sight_probe(environment in) : in_{std::move(in)} {}

  void start() { look_around(); } ///< Checks every second until `stop`.
  void stop() { stopped_ = true; }

  /// How often a pair of nodes was compared while no wrong view was tolerated.
  [[nodiscard]] std::uint64_t judged_count() const { return judged_count_; }

private:
  /// A node has a wrong view of another one.
  struct error_of_sight {
    std::uint64_t observer_life = 0;
    std::uint64_t subject_life = 0;
    duration since{};
  };

  void look_around();
  void look_from(std::size_t observer);
  void compare_members(std::size_t observer, const std::vector<cluster::member>& seen);
  void
  compare_providers(std::size_t observer, const std::vector<registry::view_entry>& seen);
  void compare_gone(
    std::size_t observer, registry::entry_kind kind,
    const std::vector<registry::view_entry>& seen);

  /// `failure` is what is wrong if `wrong` is true, in words.
  void judge(
    const std::string& failure, std::size_t observer, std::size_t subject, bool wrong);

  environment in_;
  std::map<std::string, error_of_sight> errors_; // By what is wrong.
  std::uint64_t judged_count_ = 0;
  bool stopped_ = false;
};

} // namespace troupe::lab
