/// The messages of the admin actor, which serves a node's management rpcs (rpc.hpp).
#pragma once

#include "actors/access/peer_proof.hpp"
#include "actors/base/time.hpp"

#include <optional>
#include <string>
#include <string_view>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::parts {

/// A call of one rpc.
struct admin_request {
  std::string method;  ///< The full name of the Protobuf method.
  std::string body;    ///< The serialized Protobuf request.
  duration deadline{}; ///< How long the caller waits. Clamped to 10 ms to 10 min.
  /// The authenticated caller; none for a node. Not sent: the receiving connection sets it.
  std::optional<actors::peer_proof> who{};
};

struct admin_reply {
  std::string body; ///< The serialized Protobuf reply.
};

using admin_actor = caf::typed_actor<
  // Sent by shells, other programs and other nodes. Fails with ec::not_found when the
  // node does not know the rpc, or with the error of its handler.
  caf::replies_to<admin_request>::with<admin_reply>>;

/// The name under which other nodes find a node's admin actor.
inline constexpr auto admin_name = "admin";

/// A suffix for `admin_request::method`. It restricts the request, and its nested rpcs, to the rpcs
/// that a read-only user may call. Replies still show all that the caller's own role may see.
inline constexpr auto read_only_mark = std::string_view{"?read-only"};

} // namespace troupe::parts

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::parts::admin_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::parts::admin_reply)
