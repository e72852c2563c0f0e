/// Protobuf encoding for the messages of the admin actor, which serves a node's management rpcs.
#pragma once

#include "actors/remote/codec.hpp"

namespace troupe::parts {

/// Registers `admin_request` and `admin_reply`, so that they can be sent between processes.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::parts
