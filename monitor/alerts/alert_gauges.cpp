#include "monitor/alerts/alert_gauges.hpp"

namespace troupe::monitor {

void alert_gauges::family::add(const finding& x, double count) {
  const auto labels = metric_labels{
    {"condition", condition_of(x)}, {"severity", std::string{severity_of(x.condition)}}};
  counts[labels] += count;
}

alert_gauges::alert_gauges(metrics_registry& registry) : registry_{&registry} {
  for (auto x = 1; x < static_cast<int>(alert_condition::reported); ++x)
    alerts_.add({static_cast<alert_condition>(x), {}, {}}, 0);
  show({}, {});
}

void alert_gauges::show(
  const std::vector<alert>& alerts, const std::vector<finding>& troubles) {
  for (const auto& x : alerts)
    alerts_.add(x.what, 1);
  for (const auto& x : troubles)
    reports_.add(x, 1);
  for (auto* each : {&alerts_, &reports_})
    for (auto& [labels, count] : each->counts) {
      registry_->make_gauge(each->name, each->help, labels).set(count);
      count = 0;
    }
}

} // namespace troupe::monitor
