/// Shares the node's latest shard routing table, a `data_snapshot`, between threads. The data
/// router actor publishes; the threads that serve clients read or watch. Thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/data/messages.hpp"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace troupe::router {

/// Gets every new snapshot, on the thread of the data router. Must not block or call the cell.
class data_watcher : public noncopyable {
public:
  virtual ~data_watcher() = default;

  virtual void changed(const data_snapshot_ptr& now) = 0;
};

class snapshot_cell : public noncopyable {
public:
  /// Returns the latest snapshot, never null.
  [[nodiscard]] data_snapshot_ptr read() const;

  /// Replaces `known` if there is a newer snapshot. Takes no lock otherwise.
  /// @pre `known` is not null.
  void update(data_snapshot_ptr& known) const;

  /// Calls `watcher` for each later snapshot, as long as it lives.
  void watch(std::weak_ptr<data_watcher> watcher);

  /// Stores `next` and calls the watchers. @pre `next` has a higher version than the last snapshot.
  void publish(const data_snapshot_ptr& next);

  /// Drops snapshot and watchers at shutdown: actor handles must not outlive the actor system.
  void clear();

private:
  mutable std::mutex mutex_;
  std::atomic<std::uint64_t> version_ = 0; // Version of `latest_`.
  data_snapshot_ptr latest_ = std::make_shared<data_snapshot>();
  std::vector<std::weak_ptr<data_watcher>> watchers_;
};

} // namespace troupe::router
