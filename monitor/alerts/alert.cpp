#include "monitor/alerts/alert.hpp"

#include "actors/parts/alerts.hpp"

namespace troupe::monitor {

namespace {

/// Where the name of a reported condition ends in the subject. None for other findings.
std::size_t end_of_failure_name(const finding& x) {
  const auto is_failure = x.condition == alert_condition::reported
                          || x.condition == alert_condition::reported_critical;
  return is_failure ? x.subject.find(' ') : std::string::npos;
}

} // namespace

std::string_view to_string(alert_condition x) {
  switch (x) {
    case alert_condition::shard_without_master:
      return "shard_without_master";
    case alert_condition::replicas_missing:
      return "replicas_missing";
    case alert_condition::error_rate:
      return "error_rate";
    case alert_condition::disk_full:
      return "disk_full";
    case alert_condition::node_dead:
      return "node_dead";
    case alert_condition::certificate_expires:
      return "certificate_expires";
    case alert_condition::slaves_behind:
      return "slaves_behind";
    case alert_condition::job_failed:
      return "job_failed";
    case alert_condition::peers_unreachable:
      return "peers_unreachable";
    case alert_condition::reported:
    case alert_condition::reported_critical:
      return "trouble";
  }
  return "unknown"; // Of a newer version.
}

finding finding_of(const parts::alert& x) {
  return {
    x.is_critical ? alert_condition::reported_critical : alert_condition::reported,
    x.condition + " " + x.subject, x.text};
}

std::string condition_of(const finding& x) {
  const auto end = end_of_failure_name(x);
  return end == std::string::npos ? std::string{to_string(x.condition)}
                                  : x.subject.substr(0, end);
}

std::string subject_of(const finding& x) {
  const auto end = end_of_failure_name(x);
  return end == std::string::npos ? x.subject : x.subject.substr(end + 1);
}

std::string_view severity_of(alert_condition x) {
  return is_critical(x) ? "critical" : "warning";
}

} // namespace troupe::monitor
