/// Registers the wire codecs of the messages with which load balancers share a rate limit's tokens.
#pragma once

#include "actors/remote/codec.hpp"
#include "router/front/limits/protocol.hpp"

#include <caf/allowed_unsafe_message_type.hpp>

namespace troupe::router::front {

void register_token_codecs(actors::message_codecs& codecs);

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::token_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::token_answer)
