#include "monitor/alerts/alerts_config.hpp"

#include "router/http/webhook_url.hpp"

namespace troupe::monitor {

using namespace std::chrono_literals;

namespace {

using c = alerts_config;
constexpr auto alerts_key = config_section<c>{"alerts"};

std::vector<config_key> condition_keys() {
  constexpr auto& key = alerts_key;
  return {
    key(
      "master_after", &c::master_after, {0ms, 24h},
      "Raises an alert when a shard has had no master for this long. Shorter than a "
      "failover (about 2 s) reports every failover."),
    key(
      "node_after", &c::node_after, {0ms, 24h},
      "Raises an alert when a node has been dead for this long. Nodes that have left raise "
      "none."),
    key(
      "replicas_after", &c::replicas_after, {0ms, 24h},
      "Raises an alert when replicas on a node have been missing, behind, or cut off from "
      "other replicas for this long. Longer ignores restarts of nodes."),
    key(
      "lag_max", &c::lag_max, {1, 1'000'000'000},
      "A replica is behind when it lacks more records of its master's log than this."),
    key(
      "slaves_after", &c::slaves_after, {0ms, 24h},
      "Raises an alert when no slave of a shard has answered reads for this long, because the "
      "data of all of them is older than resp.read_lag_max, and likewise for the slaves behind "
      "the SQL port. Longer ignores short overloads."),
    key(
      "errors_after", &c::errors_after, {0ms, 24h},
      "Raises an alert when more calls of a service than alerts.errors_max have failed for "
      "this long."),
    key(
      "errors_max", &c::errors_max, {0, 1},
      "The share of a service's calls that may fail within a minute."),
    key(
      "errors_calls_min", &c::errors_calls_min, {1, 1'000'000'000},
      "Services with fewer calls within a minute raise no alert. Larger ignores single "
      "failures of services that are rarely called."),
    key(
      "disk_after", &c::disk_after, {0ms, 24h},
      "Raises an alert when the disk of a node has been fuller than alerts.disk_max for "
      "this long."),
    key(
      "disk_max", &c::disk_max, {0, 1},
      "The share of the disk under node.data_dir that may be in use."),
    key(
      "certificate_left", &c::certificate_left, {0ms, std::chrono::days{3'650}},
      "Raises an alert when a file of tls.certificates or front.certificates expires within "
      "this time.")};
}

std::vector<config_key> sending_keys() {
  constexpr auto& key = alerts_key;
  return {
    key(
      "webhook", &c::webhook,
      "URL to which alerts are posted as JSON: http:// or https://. It may have "
      "user:password@ before the host. Set it on all nodes, because any of them may have to "
      "post. Empty: none."),
    key.choice(
      "format", &c::format,
      {alert_format::troupe, alert_format::alertmanager, alert_format::slack},
      "What the webhook expects. troupe is an object for programs of your own, alertmanager "
      "the API v2 of Alertmanager, and slack a message for an incoming webhook of a chat."),
    key(
      "headers_file", &c::headers_file,
      "File with further headers for the webhook, one 'Name: value' on each line. It is read "
      "when the node starts. Empty: none."),
    key(
      "ca_file", &c::ca_file,
      "PEM file with the authorities that may have signed the certificate of the webhook. It is "
      "read when the node starts. Empty: those that the machine trusts."),
    key(
      "resend_interval", &c::resend_interval, {1s, 1h},
      "How often standing alerts are posted again in the format alertmanager. Alertmanager "
      "ends an alert that it has not heard of for four of these intervals, so longer bridges "
      "longer outages. Shorter tells an Alertmanager sooner what it has lost in a restart."),
    key(
      "webhook_deadline", &c::webhook_deadline, {10ms, 10min},
      "Time limit for the webhook to accept an alert. After that it is posted again."),
    key(
      "webhook_repeat", &c::webhook_repeat, {0ms, std::chrono::days{7}},
      "An alert that the webhook has not accepted for this long is no longer posted.")};
}

} // namespace

std::string_view to_string(alert_format x) {
  switch (x) {
    case alert_format::troupe:
      return "troupe";
    case alert_format::alertmanager:
      return "alertmanager";
    case alert_format::slack:
      return "slack";
  }
  return "unknown";
}

duration alerts_config::raise_after(alert_condition x) const {
  switch (x) {
    case alert_condition::shard_without_master:
      return master_after;
    case alert_condition::replicas_missing:
    case alert_condition::peers_unreachable:
      return replicas_after;
    case alert_condition::error_rate:
      return errors_after;
    case alert_condition::disk_full:
      return disk_after;
    case alert_condition::node_dead:
      return node_after;
    case alert_condition::slaves_behind:
      return slaves_after;
    case alert_condition::certificate_expires:
    case alert_condition::job_failed:
    case alert_condition::reported:
    case alert_condition::reported_critical:
      return {};
  }
  return {};
}

const std::vector<config_key>& alerts_config::keys() {
  constexpr auto& key = alerts_key;
  static const auto result = [&] {
    auto all = std::vector{
      key(
        "enabled", &c::enabled,
        "Watches the cluster and raises alerts. Set it alike on all nodes: the master of "
        "the catalog decides."),
      key(
        "interval", &c::interval, {100ms, 10min},
        "How often the conditions are checked while something is wrong or has just changed; "
        "otherwise a fifth as often. Shorter finds them sooner, and asks every node more "
        "often."),
      key(
        "end_after", &c::end_after, {0ms, 24h},
        "An alert ends when its condition has not been met for this long. Longer keeps an "
        "unsteady condition from raising it again and again.")};
    for (auto* more : {&condition_keys, &sending_keys})
      for (auto& x : more())
        all.push_back(std::move(x));
    return all;
  }();
  return result;
}

error alerts_config::validate() const {
  if (auto wrong = check_ranges(keys(), *this))
    return wrong;
  if (webhook.empty())
    return {};
  const auto url = router::webhook_url::parse_secret(webhook);
  return url ? error{} : invalid_setting("alerts.webhook", sentence_of(url.error()));
}

} // namespace troupe::monitor
