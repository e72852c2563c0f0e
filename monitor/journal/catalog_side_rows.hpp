/// Stores the journal (the cluster's event log) and alerts as *side rows*: extra key-value rows in
/// the catalog, the replicated metadata shard. Every node can use them, but no node is told of
/// their changes. Their keys must not begin like the catalog's own (storage/catalog/rows.hpp).
#pragma once

#include "router/data/messages.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::monitor {

/// `j`: the number of the journal's newest page. `j0` to `j127`: its pages.
inline constexpr auto journal_rows = "j";

/// The key of the row with the alerts and the last recorded state of the cluster.
inline constexpr auto alerts_row = "a";

struct side_row {
  std::string key;
  std::string bytes;
};

/// Builds the request that reads `keys`. Pass its reply to `side_rows_of`.
[[nodiscard]] router::data_read_request
read_side_rows(std::vector<std::string> keys, duration time_left);

/// Decodes the reply to a read: one element per key, none if there is no such row.
[[nodiscard]] expected<std::vector<std::optional<storage::row>>>
side_rows_of(const expected<router::data_reply>& x);

/// Builds a compare-and-set: writes all rows if the first has `version` (0: does not exist). `rows`
/// must not be empty. Pass the reply to `failure_of_write`.
[[nodiscard]] router::data_write_request
write_side_rows(std::vector<side_row> rows, std::uint64_t version, duration time_left);

/// Returns the error of a write, if any: ec::wrong_state if the first row had another version.
[[nodiscard]] error failure_of_write(const expected<router::data_reply>& x);

} // namespace troupe::monitor
