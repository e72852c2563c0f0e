/// Records and their acknowledgements from the replicas of one node to those of another.
///
/// All that a turn of the node's loop has for one node travels in one message. Peers agree on
/// that as they do for Beats (`beat_bundles.hpp`).
#pragma once

#include "storage/replica/protocol.hpp"

#include <cstddef>
#include <vector>

namespace troupe::storage {

/// Has at least one `ship`, and takes the bulk lane. The messages are in their order.
struct ship_bundle {
  std::vector<message> messages;
};

/// Has only `ship_ack`s, and takes the control lane, so that no commit waits behind the data
/// of others. An empty one shows that the sender understands both kinds of bundles.
struct ack_bundle {
  std::vector<message> messages;
};

/// Bytes of records in a bundle, unless a single `ship` has more.
inline constexpr std::size_t ship_bundle_bytes_max = std::size_t{256} << 10;

/// Whether `x` is a `ship` or a `ship_ack`.
[[nodiscard]] bool is_of_stream(const message& x);

/// What to send to one node.
struct stream_bundles {
  ack_bundle acks; ///< May be empty.
  std::vector<ship_bundle> ships;
};

/// Acknowledgements join the records only if there are few of those.
/// @pre all messages are of streams.
[[nodiscard]] stream_bundles bundle_streams(std::vector<message> messages);

} // namespace troupe::storage
