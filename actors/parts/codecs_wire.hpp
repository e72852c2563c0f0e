/// Codecs for the messages of the admin actor.
#pragma once

#include "actors/remote/codec.hpp"

namespace troupe::parts {

/// Registers codecs for the messages in messages.hpp, so that they can be sent over
/// links.
void register_codecs(actors::message_codecs& codecs);

} // namespace troupe::parts
