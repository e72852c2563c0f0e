/// Buffers the reply streams of programs outside the cluster, which poll for them by rpc. It keeps
/// at most one flow-control window of each stream (stream_window.hpp).
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/calls/external_calls_actor.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct open_relayed {           ///< Starts a streaming call, and buffers its replies.
  external_calls_actor through; ///< The actor that makes the call.
  external_call what; ///< Must have a `ticket`: the client's unique id for the stream.
};

struct read_relayed { ///< Polls for the buffered messages of a stream.
  uuid ticket;
  std::uint64_t consumed = 0; ///< Messages that the client has processed in all.
  bool only_credit = false;   ///< Only report `consumed`, and fetch nothing.
};

struct relayed_messages {
  std::vector<std::string> messages;
  bool ended = false; ///< The stream has ended successfully; nothing follows.
};

struct relayed_event {
  uuid ticket;
  std::optional<std::string> message; ///< None: the stream has ended.
  error why;                          ///< Set if the stream has failed.
};

using stream_relay_actor = caf::typed_actor<
  // Fails with ec::busy or ec::already_exists.
  caf::replies_to<open_relayed>::with<caf::ok_atom>,
  // Answers within a second. Fails with the stream's error; ec::link_lost for an unknown ticket.
  caf::replies_to<read_relayed>::with<relayed_messages>,
  // Private: news of a stream.
  caf::reacts_to<relayed_event>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

/// @pre `context` outlives the actor.
[[nodiscard]] stream_relay_actor
spawn_stream_relay(caf::actor_system& engine, const actors::actor_context* context);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::open_relayed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::read_relayed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::relayed_messages)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::relayed_event)
