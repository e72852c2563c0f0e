/// The clients and the operator of a simulation with a lasting fault. It sends a steady, light load
/// through each node, whether or not earlier requests were answered, and asks for the alerts.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/progress.hpp"
#include "apps/lab/world/machine.hpp"

#include <utility>
#include <vector>

namespace troupe::lab {

class progress_probe {
public:
  progress_probe(probe_environment in, random_source random)
      : in_{std::move(in)}, random_{random} {}

  /// Sends requests and asks for alerts until `stop`.
  void start();
  void stop() { stopped_ = true; }

  /// Call it when the fault ends.
  [[nodiscard]] progress_verdict
  judge(const progress_bounds& bounds, const lasting_fault& fault) const;

private:
  void send_requests();
  void send_request(const machine& through);
  void ask_for_alerts();

  probe_environment in_;
  random_source random_;
  std::vector<timed_request> requests_;
  std::vector<alert_sighting> alerts_;
  bool stopped_ = false;
};

} // namespace troupe::lab
