/// The answer to a `connection::read`. A transport creates it while it holds a lock and
/// sends it after releasing the lock.
/// Sending and releasing `to` under the lock could deadlock: `to` may be the last
/// reference to its actor. The actor is then destroyed with the connections it holds, and
/// their destructors lock the transport again.
#pragma once

#include "actors/remote/transport.hpp"

#include <utility>

#include <caf/send.hpp>

namespace troupe::actors {

struct read_reply {
  connection_owner to; ///< The reading actor. Null if there is nothing to send.
  connection_id from;
  byte_buffer bytes; ///< Empty if the connection has ended, for the reason `why`.
  error why;

  void send() {
    if (!to)
      return;
    if (!bytes.empty())
      caf::anon_send(to, received{from, std::move(bytes)});
    else
      caf::anon_send(to, disconnected{from, std::move(why)});
  }
};

} // namespace troupe::actors
