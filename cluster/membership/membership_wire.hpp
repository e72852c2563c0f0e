/// The Protobuf form of membership messages.
#pragma once

#include "actors/remote/codec.hpp"

namespace troupe::cluster {

/// Registers the codecs of all messages that this folder sends to other nodes.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::cluster
