/// Maps actors to addresses on the wire and back, for one link (the connection to a peer process).
#pragma once

#include "actors/remote/codec.hpp"
#include "actors/remote/remote.hpp"

#include <cstddef>
#include <map>
#include <memory>

#include <caf/actor_control_block.hpp>
#include <caf/actor_system.hpp>

namespace troupe::actors {

/// The local actors that have sent messages to the peer. The peer can address these, and
/// no others, by number. Holds weak references. Not thread-safe.
class export_table {
public:
  /// Adds the sender of a message to the peer.
  void add(const caf::strong_actor_ptr& actor);

  /// Returns the actor with this id, or null if it is not in the table or has ended.
  [[nodiscard]] caf::strong_actor_ptr find(caf::actor_id number) const;

private:
  std::map<caf::actor_id, caf::weak_actor_ptr> actors_;
  std::size_t sweep_at_ = 1'024;
};

/// The remote references (local proxy actors) for the actors of one peer, at most one per target.
/// Holds weak pointers, except to proxies that are monitored. Not thread-safe.
class reference_table {
public:
  /// Returns the existing reference to `target`, or creates one that sends through `carrier`.
  /// @pre `codecs` outlives the reference.
  [[nodiscard]] caf::strong_actor_ptr get(
    caf::actor_system& system, const std::shared_ptr<remote_carrier>& carrier,
    const message_codecs& codecs, const remote_target& target);

  /// Keeps `reference` alive until `end` or `end_all`, because an actor monitors it.
  void keep(const remote_target& target, caf::strong_actor_ptr reference);

  /// Terminates the proxy of `target` and sends `why` to its monitors. Call it when `target` ends.
  void end(const remote_target& target, const error& why);

  /// Ends all references with `why`. Call it when the peer is gone.
  void end_all(const error& why);

private:
  std::map<remote_target, caf::weak_actor_ptr> references_;
  std::map<remote_target, caf::strong_actor_ptr> watched_;
  std::size_t sweep_at_ = 1'024;
};

} // namespace troupe::actors
