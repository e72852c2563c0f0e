/// Tracks the connections, dials and listeners that the TCP transport has on one event loop.
/// Only the loop's thread touches these *residents*, so handlers need no strands. When the
/// transport ends, all residents stop, while the loop keeps running. Internal to cluster/tcp.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/asio_loop.hpp"
#include "actors/net/socket_poller_io.hpp"

#include <map>
#include <memory>
#include <shared_mutex>
#include <utility>

#include <boost/asio/io_context.hpp>

namespace troupe::cluster {

class io_resident : public noncopyable {
public:
  virtual ~io_resident() = default;

  /// The transport ends: closes sockets, cancels timers, drops handles of actors. Called
  /// once, on the loop's thread.
  virtual void stop() = 0;
};

class io_residents : public noncopyable {
public:
  /// @pre `loop` outlives this object and all residents. Not called on the loop's thread.
  explicit io_residents(actors::event_loop& loop);
  ~io_residents() = default;

  [[nodiscard]] boost::asio::io_context& context() { return loop_.sockets(); }

  /// Returns the poller of all connection sockets. Call it on the loop's thread, before `end`.
  [[nodiscard]] actors::socket_poller& poller() { return *poller_; }

  /// Runs `f` on the loop's thread, soon. After `end`, drops it and returns false. Any
  /// thread may call this.
  template <class Function>
  bool post(Function f) {
    const auto lock = std::shared_lock{ended_mutex_};
    if (!ended_)
      loop_.post(std::move(f));
    return !ended_;
  }

  /// As `post`, but runs `f` when the loop's current iteration has nothing else to do.
  template <class Function>
  void at_turn_end(Function f) {
    const auto lock = std::shared_lock{ended_mutex_};
    if (!ended_)
      loop_.at_turn_end(std::move(f));
  }

  /// Registers `resident`, so that `end` stops it. After `end`, stops it at once and returns false.
  /// Call it on the loop's thread.
  [[nodiscard]] bool enter(const std::shared_ptr<io_resident>& resident);
  void leave(const io_resident* resident); ///< Unregisters `resident`.

  /// Stops all residents. When it returns, no handler of theirs is under way.
  /// @pre not called on the loop's thread; called once.
  void end();

private:
  void stop_all();

  actors::event_loop& loop_;
  std::map<const io_resident*, std::weak_ptr<io_resident>> residents_;
  std::unique_ptr<actors::socket_poller> poller_;

  // What is posted before the end runs, and nothing is posted after it. A handle, for
  // example, may be used much later.
  std::shared_mutex ended_mutex_;
  bool ended_ = false;
};

} // namespace troupe::cluster
