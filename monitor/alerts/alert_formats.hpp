/// Formats alert *notices* (an alert was raised or has ended) for Alertmanager and Slack. No I/O.
#pragma once

#include "actors/base/time.hpp"
#include "monitor/alerts/alert.hpp"

#include <string>
#include <vector>

namespace troupe::monitor {

/// Returns the message for an ended alert, such as "alert 17 is over: node_dead, n3".
[[nodiscard]] std::string text_of_end(const alert& x);

/// Returns the body for `POST /api/v2/alerts`. The labels identify an alert, so they do not depend
/// on the posting node. Alertmanager expires active alerts at `valid_until`.
[[nodiscard]] std::string alertmanager_json(
  const std::vector<notice>& all, const std::string& cluster, wall_point valid_until);

/// The body for an incoming webhook of Slack. No text becomes a link, a mention or markup.
[[nodiscard]] std::string slack_json(const notice& x, const std::string& cluster);

} // namespace troupe::monitor
