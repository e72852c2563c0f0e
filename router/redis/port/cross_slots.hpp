/// Builds and logs the Redis port's CROSSSLOT errors. Only database 0 has them, because its keys
/// are spread over all hash slots. A client that does not speak Redis Cluster and gets one is
/// usually at the wrong port. Libraries often hide the error, so the node logs it, too.
#pragma once

#include "actors/base/log.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/time.hpp"
#include "router/redis/port/client_state.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

/// Tells the operator which non-cluster clients get such errors. All threads of a port share one.
class cross_slot_advisor {
public:
  /// The log names a client once in this time, and at most `clients_max` clients.
  static constexpr auto quiet_time = std::chrono::minutes{10};
  static constexpr auto clients_max = std::size_t{16};

  cross_slot_advisor(logger log, counter& errors)
      : log_{std::move(log)}, errors_{errors} {}

  /// Sets the port that errors recommend to clients without cluster support.
  /// @pre no client is connected yet.
  void recommend(std::uint16_t standalone_port) { standalone_port_ = standalone_port; }
  [[nodiscard]] std::uint16_t standalone_port() const { return standalone_port_; }

  /// Counts an error, and logs the client within the limits above. Thread-safe.
  void report(const client_state& client, std::string_view command);

private:
  logger log_;
  counter& errors_;
  std::uint16_t standalone_port_ = 0;
  std::mutex mutex_; // Guards `logged_at_`.
  std::map<std::string, time_point> logged_at_;
};

/// Whether the client uses Redis Cluster: it is at the cluster port, or has asked for the slot map.
[[nodiscard]] inline bool speaks_cluster(const client_state& x) {
  return x.terms.is_cluster_port || x.asked_for_map;
}

/// Returns CROSSSLOT with the remedy for this client, and reports its current command.
[[nodiscard]] std::string refuse_cross_slots(const client_state& client);

/// If `reply` says that a script has used a key of another slot, reports that and puts this
/// client's remedy into `reply`. The node that ran the script does not know this node's ports.
void advise_on_script_error(std::string& reply, const client_state& client);

} // namespace troupe::router::redis
