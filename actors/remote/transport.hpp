/// The interface of the network: listeners, dials, and connections that carry ordered bytes.
///
/// The protocol between nodes ("links", docs/internals/decisions/0001) uses this interface, so it
/// works the same over TCP (`cluster/tcp/asio_transport.hpp`) and in the simulator
/// (`actors/sim/transport.hpp`).
///
/// Thread-safe. No call blocks, except `listen` while it resolves a host name. Later
/// events are sent as messages to the actor passed to the call.
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/address.hpp"
#include "actors/base/bytes.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::actors {

class connection;
using connection_ptr = std::shared_ptr<connection>;

/// Identifies a connection within its transport. Never reused.
using connection_id = strong<struct connection_id_tag, std::uint64_t>;

/// Identifies a dial (an attempt to connect). The caller chooses it, and the result repeats it.
using dial_id = strong<struct dial_id_tag, std::uint64_t>;

/// A peer dialled one of our listeners.
struct accepted {
  connection_ptr connection;
};

/// A dial succeeded.
struct connected {
  dial_id dial;
  connection_ptr connection;
};

/// A dial failed: the peer refused it or is unreachable, the host name cannot be
/// resolved, or the deadline passed.
struct dial_failed {
  dial_id dial;
  error why;
};

/// The answer to one `connection::read`, with at least one byte.
struct received {
  connection_id connection;
  byte_buffer bytes;
};

/// The answer to a `connection::read` when the connection has ended and all bytes from
/// the peer were read: the peer closed it, or it broke. Bytes sent to the peer that it
/// has not read yet may be lost.
struct disconnected {
  connection_id connection;
  error why;
};

/// The actors that receive the results of `read`, `listen` and `dial`.
using connection_owner
  = caf::typed_actor<caf::reacts_to<received>, caf::reacts_to<disconnected>>;
using listener_owner = caf::typed_actor<caf::reacts_to<accepted>>;
using dial_owner
  = caf::typed_actor<caf::reacts_to<connected>, caf::reacts_to<dial_failed>>;

/// One end of an established connection. Releasing the last reference calls `close`.
class connection : public noncopyable {
public:
  virtual ~connection() = default;

  [[nodiscard]] virtual connection_id id() const = 0;

  /// The peer's address, for logs and error texts.
  [[nodiscard]] virtual const std::string& peer() const = 0;

  /// Returns the authenticated identity of the peer.
  /// @pre at least one `received` has come.
  [[nodiscard]] virtual peer_proof proof() const = 0;

  /// Returns why the peer's access key is no longer valid, or no error while the key is valid.
  [[nodiscard]] virtual error refusal() const { return {}; }

  /// Requests the next bytes. `owner` gets exactly one `received` or `disconnected`, or
  /// nothing if this end is closed first.
  ///
  /// Between reads the transport buffers incoming bytes. The buffer is bounded; when it is full,
  /// the peer can send no more. A connection can be passed to another actor between reads.
  /// @pre no read is pending.
  virtual void read(connection_owner owner) = 0;

  /// Sends `bytes` after those of earlier calls. The transport does not limit the send
  /// queue; the caller must (links do so by flow control). Drops the bytes if the
  /// connection is closed or broken.
  virtual void write(byte_buffer bytes) = 0;

  /// Returns the size of the send queue in bytes.
  [[nodiscard]] virtual std::size_t unsent_bytes() const = 0;

  /// Marks the peer as a client rather than a node, and reports the bytes buffered for it outside
  /// of the send queue. Call it periodically. The transport may close such a connection when the
  /// node runs out of descriptors or memory.
  virtual void serves_client(std::size_t /*held_bytes*/) {}

  /// Sends the queued bytes, then closes the connection. Bytes that cannot be sent within
  /// the transport's linger time (1 s) are dropped. No event follows, not even for a
  /// pending read. Repeated calls have no effect.
  virtual void close() = 0;
};

/// Accepts connections until it is destroyed.
class listener : public noncopyable {
public:
  virtual ~listener() = default;

  /// The address it listens on. If port 0 was requested, this is the port that was chosen.
  [[nodiscard]] virtual const address& where() const = 0;
};

class transport : public noncopyable {
public:
  virtual ~transport() = default;

  /// Listens on `where`. `owner` gets an `accepted` for each new connection. Fails with
  /// ec::in_use if the port is in use already, and with ec::system for other reasons.
  [[nodiscard]] virtual expected<std::unique_ptr<listener>>
  listen(const address& where, listener_owner owner) = 0;

  /// Connects to `where`. `owner` gets exactly one `connected` or `dial_failed`, the
  /// latter after `deadline` at the latest. Dials do not delay each other.
  virtual void dial(const address& where, dial_id id, duration deadline, dial_owner owner)
    = 0;
};

// -- The errors of transports, so that all transports report them with the same text.

/// A dial failed. `reason` includes the remedy.
[[nodiscard]] error dial_error(const address& where, std::string_view reason);

[[nodiscard]] error dial_refused(const address& where);
[[nodiscard]] error dial_unanswered(const address& where, duration deadline);
[[nodiscard]] error dial_unresolved(const address& where, std::string_view reason);

[[nodiscard]] error listen_in_use(const address& where);

/// Return ec::link_lost for a connection that was closed or has broken. `peer` is its `peer()`.
[[nodiscard]] error closed_by(const std::string& peer);
[[nodiscard]] error broken(const std::string& peer, std::string_view reason);

} // namespace troupe::actors

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::accepted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::connected)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::dial_failed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::received)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::actors::disconnected)
