/// Passes events from actors to the loop of the RESP port: answers, broken links to
/// nodes, new maps, and what features tell to connections.
///
/// Actors add events from any thread, without waiting. The port takes all of
/// them at once, and is woken only for the first one since it last did so. Replicas keep
/// the mailbox until they have answered, which may be after the end of the port; after
/// `close` it ignores events. The number of events is bounded by the requests of the
/// port.
#pragma once

#include "router/data/messages.hpp"
#include "router/data/snapshot_cell.hpp"

#include <functional>
#include <mutex>
#include <vector>

namespace troupe::router::redis {

class resp_clients;

class resp_mailbox final : public data_sink, public data_watcher {
public:
  struct content {
    std::vector<std::vector<storage::data_answer>> answers; ///< Each of one shard.
    std::vector<node_id> lost;
    std::vector<std::function<void(resp_clients&)>> visits;
    bool changed = false; ///< The locator has a new snapshot.

    [[nodiscard]] bool empty() const {
      return answers.empty() && lost.empty() && visits.empty() && !changed;
    }
    void clear();
  };

  /// `wake` is called from any thread. It must make the port call `take_all` soon, on its
  /// loop.
  explicit resp_mailbox(std::function<void()> wake) : wake_{std::move(wake)} {}

  void take(shard_id from, std::vector<storage::data_answer> answers) override;
  void lost(const node_id& node) override;
  void changed(const data_snapshot_ptr& now) override;

  /// Calls `what` on the loop, unless the port closes first.
  void visit(std::function<void(resp_clients&)> what);

  /// Swaps the events with `emptied`, whose memory is reused.
  /// @pre `emptied` is empty.
  void take_all(content& emptied);

  /// Once this returns, `wake` is not called any more.
  void close();

private:
  template <class Put>
  void put(Put how);

  std::mutex mutex_; // Guards all members below.
  content content_;
  std::function<void()> wake_; // Null once closed.
};

} // namespace troupe::router::redis
