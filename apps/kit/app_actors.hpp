/// Runs the `troupe::actor` objects of an app (the user's program) on one node. Each has its own
/// supervisor (which restarts it) below the supervisor "actors", so a crash loop ends only one.
#pragma once

#include "actors/base/line_limit.hpp"
#include "actors/engine/supervisor_actor.hpp"
#include "actors/parts/alerts.hpp"
#include "apps/kit/service_node.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/node/service_environment.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <typeindex>
#include <utility>
#include <vector>

#include <troupe/actor.hpp>

namespace troupe::apps {

/// The bounded queue of messages for one `troupe::actor` of an app. It outlasts the actor's
/// restarts. Thread-safe.
class mailbox {
public:
  struct message {
    detail::actor_message what; ///< The method call to run.
    call_origin from;           ///< The sender's trace, deadline and metadata.
  };

  /// @param label Names the actor in failures.
  mailbox(std::string label, std::size_t count_max)
      : label_{std::move(label)}, count_max_{count_max} {}

  /// Queues `x`. Fails if the mailbox is full (`code::busy`), sealed or closed.
  [[nodiscard]] outcome<void> put(message x);

  /// Takes no more messages, and calls `done` once all are finished.
  void seal(std::function<void()> done);

  /// Refuses all messages from now on, also those that wait.
  void close(const failure& why);

  // For the actor.

  /// Registers `wake`, which is called under a lock when a message arrives for the idle actor.
  /// `wake` must only schedule the actor. It is not called again until `take` has returned none.
  void attach(std::function<void()> wake);
  void detach();

  /// Returns the next message, if any. It counts towards `count_max` until `finished` is called.
  [[nodiscard]] std::optional<message> take();
  void finished();

private:
  void end_if_empty(std::unique_lock<std::mutex> lock);

  const std::string label_;
  const std::size_t count_max_;
  std::mutex mutex_;
  std::deque<message> waiting_;
  std::size_t running_ = 0;
  std::function<void()> wake_;
  bool awake_ = false;
  std::optional<failure> refusal_;
  std::function<void()> emptied_;
};

/// Starts, finds and stops the actors. An address is a class and a name; a plan adds the options
/// and a factory. Thread-safe.
class app_actors {
public:
  static constexpr std::size_t count_max = 1000; ///< Actors per node.
  static constexpr std::size_t name_bytes_max = 256;

  /// Adds the supervisor of the actors to `node.children`, and lets it start `declared`.
  /// Returns an object that outlives all actors of the node.
  [[nodiscard]] static app_actors* install(
    const service_environment& node, const service_place& place,
    const std::vector<detail::actor_plan>& declared);

  app_actors(const service_environment& node, service_place place);

  /// Starts the actor, unless one with its address exists. Fails with `code::busy` at `count_max`
  /// actors, and with `code::invalid_argument` for a bad name or a mailbox size of 0.
  [[nodiscard]] outcome<void> spawn(const detail::actor_plan& what);
  [[nodiscard]] outcome<void>
  send(const detail::actor_address& to, mailbox::message what);
  /// Frees the address at once, and ends the actor after its queued messages. Like `send`, fails
  /// with `code::not_found` if there is no such actor.
  [[nodiscard]] outcome<void> stop(const detail::actor_address& which);

  /// Drops the actor handles, which must not outlive the actor system.
  void release();

private:
  using address = std::pair<std::type_index, std::string>;

  struct known_actor {
    std::shared_ptr<mailbox> inbox;
    std::string child; // Its name in the supervisor.
  };

  [[nodiscard]] actors::child_spec add(const detail::actor_plan& what);
  [[nodiscard]] actors::child_spec host_of(router::service_definition what);
  void ended(const detail::actor_address& which, const known_actor& x, const error& why);
  void count_refusal(const detail::actor_address& to, const failure& why);

  parts::environment& part_;
  const router::service_host_environment* hosts_;
  service_place place_;
  std::shared_ptr<parts::alerts> alerts_;
  std::mutex mutex_;
  actors::supervisor_actor supervisor_;
  std::map<address, known_actor> known_;
  std::size_t alive_ = 0; // Includes those that were stopped, until they have ended.
  std::uint64_t spawned_ = 0;
  line_limit lines_{10, std::chrono::seconds{1}};
};

/// Validates the actors that start with the node: names, mailbox sizes, and one actor per class.
[[nodiscard]] error check_actors(const std::vector<detail::actor_plan>& declared);

} // namespace troupe::apps
