/// The actor that compares clocks, as others see it.
#pragma once

#include "actors/remote/codec.hpp"
#include "cluster/membership/messages.hpp"
#include "storage/clocks/protocol.hpp"

#include <cstdint>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::clocks {

/// The name under which other nodes address the actor.
inline constexpr auto comparison_name = "clocks";

using comparison_actor = caf::typed_actor<
  // From the same actor on another node.
  caf::reacts_to<cluster::peer_identity, clock_query>,
  caf::reacts_to<cluster::peer_identity, clock_answer>,
  // From membership.
  caf::reacts_to<cluster::member_news>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::clocks

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::clocks::clock_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::clocks::clock_answer)
