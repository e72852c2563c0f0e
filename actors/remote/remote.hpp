/// Remote references: local handles for actors on other nodes.
///
/// Code can send to, request from and monitor a remote reference like any local actor. It
/// must not link to one, because then one node could terminate actors of another.
///
/// A reference is bound to one incarnation (process run) of the remote node. Its messages never
/// reach a later one. When the remote actor ends or its node is gone, the reference ends, and
/// actors that monitor it get a DOWN message (docs/internals/decisions/0001).
///
/// Messages to a slow peer wait in a bounded queue. When the queue is full, requests fail
/// with ec::busy, and other messages are dropped. A sender that produces large amounts of
/// data and must not lose any reserves queue space first (`claim_room`), sends what fits,
/// and keeps the rest until it receives `room_came`.
///
/// References pass messages to a `remote_carrier`: in production a link, the connection to a node.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/remote/codec.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <variant>

#include <caf/actor_control_block.hpp>
#include <caf/actor_system.hpp>
#include <caf/message.hpp>
#include <caf/message_id.hpp>

namespace troupe::actors {

/// Addresses an actor on another node: by the number it had as the sender of a message on
/// this link, or by its name in that node's `directory`.
using remote_target = std::variant<caf::actor_id, std::string>;

/// A message to another node.
struct outgoing {
  remote_target to;
  caf::strong_actor_ptr from; ///< The sender, or null if it expects no answer.
  caf::message_id mid;        ///< Matches a response to its request.
  encoded_message content;
  std::size_t claimed_bytes = 0; ///< Queue space reserved for it by `claim_room`.
  /// Becomes true when the reference ends. The message must then be dropped, because its sender may
  /// already assume that it will never arrive. May be null.
  std::shared_ptr<const std::atomic<bool>> has_ended{};
};

/// The result of `claim_room`.
enum class claim : std::uint8_t {
  granted,
  refused, ///< There is not enough space now.
  never,   ///< The message exceeds the size limit.
};

/// Sends the messages of remote references. Implementations are thread-safe.
class remote_carrier : public noncopyable {
public:
  virtual ~remote_carrier() = default;

  /// Sends a message, which is delivered at most once. If a request cannot be delivered,
  /// the carrier answers it with an error.
  virtual void carry(outgoing message) = 0;

  /// Asks the carrier to call `end_reference(reference)` when the actor `target` ends.
  /// Called once per reference, when an actor starts to monitor it.
  virtual void watch(const remote_target& target, caf::strong_actor_ptr reference) = 0;

  /// Implements `actors::claim_room`. The reservation ends with the `carry` that uses it.
  [[nodiscard]] virtual actors::claim
  claim_room(std::size_t bytes, const caf::strong_actor_ptr& waiter)
    = 0;

  /// Implements `actors::link_version_of`.
  [[nodiscard]] virtual std::uint32_t link_version() const { return 0; }
};

/// From this version of the link protocol on, a peer knows the messages that carry batches.
inline constexpr std::uint32_t batch_link_version = 3;

/// What `link_version_of` returns for an actor of this process.
inline constexpr auto local_link_version = std::numeric_limits<std::uint32_t>::max();

/// Returns the link protocol version in use with the process of `actor`, or 0 if not known yet.
/// Callers can safely choose a message format by it, because a reference ends when its node
/// restarts.
[[nodiscard]] std::uint32_t link_version_of(const caf::strong_actor_ptr& actor);

/// Creates a reference to `target` that sends through `carrier`.
/// @pre `codecs` outlives the reference.
[[nodiscard]] caf::strong_actor_ptr make_reference(
  caf::actor_system& system, std::shared_ptr<remote_carrier> carrier,
  const message_codecs& codecs, remote_target target);

/// Ends a reference created by `make_reference`. Actors that monitor it get a DOWN
/// message with `why`. Later requests through it fail immediately with ec::link_lost.
/// Repeated calls have no effect.
void end_reference(const caf::strong_actor_ptr& reference, error why);

/// Reserves space in the send queue for a message of about `bytes` bytes. Only for messages of
/// `lane::bulk`, the link's connection for calls and data (`actors/remote/codec.hpp`).
///
/// - `granted`: the caller must call `send_claimed`, which uses the reservation.
/// - `refused`: `waiter` receives `room_came` when the caller should try again, or when
///   the link ends.
///
/// Claims on a local actor are always granted. Claims on a reference that has ended are always
/// refused, and `waiter` receives nothing. To learn of the end, monitor the reference.
[[nodiscard]] claim claim_room(
  const caf::strong_actor_ptr& reference, std::size_t bytes,
  const caf::strong_actor_ptr& waiter);

/// Sends `content` from `from` to `reference`, using the reservation of `claim_room`.
/// @pre `content` belongs to `lane::bulk`, and `bytes` is the number that was claimed.
void send_claimed(
  const caf::strong_actor_ptr& reference, caf::strong_actor_ptr from,
  caf::message content, std::size_t bytes);

/// Sends `why` to `from` as the answer to `mid`. Does nothing if `mid` is not a request
/// or `from` is null.
void answer_with_error(const caf::strong_actor_ptr& from, caf::message_id mid, error why);

} // namespace troupe::actors
