/// Writes alerts as other programs expect them. Does no I/O. `json_of` has troupe's own format.
#pragma once

#include "actors/base/time.hpp"
#include "monitor/alerts/alert.hpp"

#include <string>
#include <vector>

namespace troupe::monitor {

/// "alert 17 is over: node_dead, n3"
[[nodiscard]] std::string text_of_end(const alert& x);

/// The body for `POST /api/v2/alerts`. Alertmanager identifies an alert by its labels, so they
/// have nothing that depends on the node that posts. It ends a standing alert at `valid_until`.
[[nodiscard]] std::string alertmanager_json(
  const std::vector<notice>& all, const std::string& cluster, wall_point valid_until);

/// The body for an incoming webhook of Slack. No text becomes a link, a mention or markup.
[[nodiscard]] std::string slack_json(const notice& x, const std::string& cluster);

} // namespace troupe::monitor
