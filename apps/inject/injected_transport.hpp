/// Fault injection for tests: wraps a node's real network transport (`below`), and routes all
/// connections through the injector, the actor that delays, blocks or breaks them.
#pragma once

#include "actors/remote/transport.hpp"
#include "apps/inject/injector_actor.hpp"

#include <memory>
#include <mutex>

namespace troupe::apps {

/// Thread-safe. Before `attach` and after `detach`, `dial` and `listen` fail with ec::stopping.
/// Supports one listener: all accepted connections go to the `owner` of the last `listen`.
class injected_transport final : public actors::transport {
public:
  /// @pre `below` outlives this object.
  explicit injected_transport(actors::transport& below) : below_{&below} {}

  void attach(injector_actor injector);

  /// Drops the injector's handle, which must not outlive the actor system.
  void detach() { attach({}); }

  [[nodiscard]] actors::transport& below() const { return *below_; }

  [[nodiscard]] expected<std::unique_ptr<actors::listener>>
  listen(const actors::address& where, actors::listener_owner owner) override;

  void dial(
    const actors::address& where, actors::dial_id id, duration deadline,
    actors::dial_owner owner) override;

private:
  [[nodiscard]] injector_actor injector() const;

  actors::transport* below_;
  mutable std::mutex mutex_;
  injector_actor injector_;
};

/// Makes a connection that sends and receives through `injector`. `backlog` counts the
/// bytes that the injector holds back.
[[nodiscard]] actors::connection_ptr make_injected_connection(
  actors::connection_ptr below, injector_actor injector,
  std::shared_ptr<injected_backlog> backlog);

} // namespace troupe::apps
