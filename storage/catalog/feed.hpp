/// Publishes the committed entries of the catalog (the cluster's metadata store, shard 0) in the
/// registry (a directory gossiped to all nodes), so that all nodes can watch them.
///
/// Each node with a replica of the catalog tells its own registry what the replica has applied.
/// Changes are ordered by (epoch, LSN), Raft's term and index, and all replicas apply the same log,
/// so it does not matter whose gossip arrives first. One message is under way at a time. The next
/// has the last value of each key changed since, or all entries if the registry lacks earlier ones.
///
/// The feed keeps all entries in memory: a scan of the store would run beside the applying of
/// records, so its log position would be unknown. A stored row has an LSN but no epoch, so entries
/// read from the store are published with the epoch at which the feed has started.
///
/// Does no I/O and is not thread-safe. Cost: a change O(log entries), a message O(entries). Source:
/// docs/internals/decisions/0003.
#pragma once

#include "actors/base/time.hpp"
#include "registry/sync.hpp"
#include "storage/model/store.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace troupe::storage {

struct catalog_feed_config {
  /// Wait after the registry has refused a message. It doubles with each further refusal,
  /// up to the maximum. The registry refuses only when one of its limits is reached.
  std::chrono::milliseconds retry_min{200};
  std::chrono::milliseconds retry_max{30'000};
};

class catalog_feed {
public:
  /// Send `changes` or `state`, if one is set, to the registry. Then call `told` or `refused`.
  struct output {
    std::optional<registry::catalog_delta> changes;
    std::optional<registry::catalog_state> state;
    time_point wake_at = time_point::max(); ///< Call `tick` then.
  };

  /// Loads all entries from `rows`, the replica's store at the log position `applied`.
  /// @pre nothing is applied before this returns.
  catalog_feed(
    position applied, const row_view& rows, const catalog_feed_config& config = {});

  /// Publishes the whole state. Call it first.
  [[nodiscard]] output start(time_point now);

  /// Reports log records that the replica has applied. @pre `batch` follows the previous one.
  [[nodiscard]] output applied(const apply_batch& batch, time_point now);

  /// The registry has accepted the last message.
  [[nodiscard]] output told(time_point now);
  /// The registry has refused the last message.
  [[nodiscard]] output refused(const error& why, time_point now);

  [[nodiscard]] output tick(time_point now);

private:
  struct entry {
    registry::version written;
    std::string value;
  };

  void take_in(const record& x);
  [[nodiscard]] output next(time_point now);
  [[nodiscard]] registry::catalog_state whole() const;
  [[nodiscard]] registry::catalog_delta since_told() const;

  catalog_feed_config config_;
  std::map<std::string, entry, std::less<>> entries_;
  /// Keys deleted behind `told_`. Empty if the next message has the whole state.
  std::map<std::string, registry::version, std::less<>> deleted_;
  registry::version at_;                     ///< Everything up to here is applied.
  registry::version changed_at_;             ///< The newest change.
  registry::version told_;                   ///< The registry has everything up to here.
  std::optional<registry::version> telling_; ///< A message up to here is under way.
  bool state_wanted_ = true;                 ///< The next message has the whole state.
  time_point retry_at_ = time_point::min();
  std::chrono::milliseconds retry_after_{0};
};

} // namespace troupe::storage
