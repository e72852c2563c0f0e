/// Exports the number of active alerts as Prometheus gauges, by condition and severity.
#pragma once

#include "actors/base/metrics.hpp"
#include "monitor/alerts/alert.hpp"

#include <map>
#include <string>
#include <vector>

namespace troupe::monitor {

/// A condition keeps its series when it ends, with the value 0. Not thread-safe.
class alert_gauges {
public:
  /// @pre `registry` outlives this object.
  explicit alert_gauges(metrics_registry& registry);

  /// Sets all gauges. `troubles` are the problems that this node's own modules currently report.
  void show(const std::vector<alert>& alerts, const std::vector<finding>& troubles);

private:
  struct family {
    std::string name;
    std::string help;
    std::map<metric_labels, double> counts{};

    void add(const finding& x, double count);
  };

  metrics_registry* registry_;
  family alerts_{"troupe_alerts", "Alerts that stand, as this node knows them."};
  family reports_{"troupe_troubles", "What the parts of this node report as wrong."};
};

} // namespace troupe::monitor
