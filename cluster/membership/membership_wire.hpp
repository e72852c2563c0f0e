/// Serializes the messages of cluster membership (SWIM probes and gossip) as Protobuf.
#pragma once

#include "actors/remote/codec.hpp"

namespace troupe::cluster {

/// Adds the codecs of membership and cluster bootstrap, so that nodes can exchange their messages.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::cluster
