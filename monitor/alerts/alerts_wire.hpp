/// Converts alerts to and from Protobuf and JSON: for storage, RPCs and the webhook.
#pragma once

#include "actors/base/error.hpp"
#include "monitor/alerts/alert.hpp"
#include "monitor/alerts/cluster_news.hpp"
#include "monitor/alerts/shard_info.hpp"

#include <string>
#include <string_view>

namespace troupe::alerts::v1 {
class AlertRow;
class Finding;
} // namespace troupe::alerts::v1

namespace troupe::storage::v1 {
class ShardRow;
} // namespace troupe::storage::v1

namespace troupe::monitor {

/// What the alerting actor stores in the metadata shard (docs/internals/formats/catalog.md).
struct watch_state {
  alert_state alerts;
  known_cluster known; ///< The cluster state that the event log already reflects.

  friend bool operator==(const watch_state&, const watch_state&) = default;
};

[[nodiscard]] std::string encode(const watch_state& x);

/// Parses the result of `encode`. Fails with ec::corrupt.
[[nodiscard]] expected<watch_state> decode_watch_state(std::string_view bytes);

void to_wire(const finding& x, alerts::v1::Finding& out);
[[nodiscard]] finding from_wire(const alerts::v1::Finding& in);

/// Extracts the health of a shard's replicas from a row of the `shards` RPC.
[[nodiscard]] shard_info info_of(const storage::v1::ShardRow& x);

/// Converts `x` to a row of the alert list that operators and API clients see.
[[nodiscard]] alerts::v1::AlertRow row_of(const alert& x);

/// The text that the webhook gets: the fields of the row, the event and the cluster's
/// name. At the end of an alert, the field `text` says that it is over.
[[nodiscard]] std::string json_of(const notice& x, const std::string& cluster);

} // namespace troupe::monitor
